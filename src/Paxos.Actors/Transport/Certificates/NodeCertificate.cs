using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;
using Akka.Event;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Settings;
using Paxos.Protocol;
using Paxos.Remoting.Security;

namespace Paxos.Actors.Transport;

/// <summary>
/// Finds out which nodes a certificate is for. Its alternative names contain the URI paxos://node/ID for each node. If they contain no URI
/// of Paxos, the DNS names count, and also their first parts, so a certificate for a.example.com is one for node a.
/// </summary>
internal static class NodeCertificate
{
    public const string UriPrefix = "paxos://node/";
    public const string ClientUriPrefix = "paxos://client/";

    private const string AlternativeNames = "2.5.29.17";

    private static readonly Asn1Tag DnsName = new(TagClass.ContextSpecific, 2);
    private static readonly Asn1Tag Uri = new(TagClass.ContextSpecific, 6);

    /// <summary>Checks the node's own certificate as the other nodes would, now and at each renewal.</summary>
    /// <exception cref="PaxosConfigurationException">They would refuse it.</exception>
    public static void Check(Tls tls, PaxosSettings settings, string host, ILoggingAdapter log)
    {
        if (tls.CheckAsPeer(host, certificate => tls.HasRules ? Problem(certificate, settings.Node) : null) is not { } problem)
            return;
        if (tls.HasRules && Problem(tls.Certificate, settings.Node) is not null)
        {
            throw new PaxosConfigurationException(
                $"The other nodes would refuse the messages of this node, because {problem}. Use the node's own certificate (paxos "
                + "certificates), or turn off paxos.tls.check-node-ids on all nodes.");
        }
        // A single node may need its certificate only for HTTPS.
        if (settings.Members.Keys.Any(member => member != settings.Node))
            throw new PaxosConfigurationException($"The other nodes would refuse the connections of this node, because {problem}.");
        log.Warning("Other nodes and apps would refuse the connections of this node, because {0}.", problem);
    }

    /// <summary>Says how a certificate becomes the one of a user.</summary>
    public static string HowToNameUser(string name) => $"A user's certificate needs the URI {ClientUriPrefix}{name} among its subject alternative names.";

    /// <summary>Returns null if the certificate is one for this node, or else what is wrong.</summary>
    public static string? Problem(X509Certificate2 certificate, NodeId node)
    {
        var nodes = NodesIn(certificate);
        return nodes.Contains(node.ToString())
            ? null
            : $"the certificate {Tls.Name(certificate)} is not for node {node}, but for {Text(nodes)}";
    }

    public static string Text(IReadOnlyList<string> nodes) => nodes.Count == 0 ? "no node" : string.Join(", ", nodes);

    /// <summary>Returns the name of the client that this certificate is for, or null.</summary>
    public static string? ClientIn(X509Certificate2 certificate) =>
        NamesIn(certificate).Uris.Find(uri => uri.StartsWith(ClientUriPrefix, StringComparison.Ordinal))?[ClientUriPrefix.Length..];

    /// <summary>Returns the ids of the nodes that this certificate is for.</summary>
    public static IReadOnlyList<string> NodesIn(X509Certificate2 certificate)
    {
        var (uris, hosts) = NamesIn(certificate);
        // The certificate of a client has the URI paxos://client/NAME, and is for no node.
        return uris.Exists(uri => uri.StartsWith("paxos:", StringComparison.Ordinal))
            ? (List<string>)[.. uris.Where(uri => uri.StartsWith(UriPrefix, StringComparison.Ordinal)).Select(uri => uri[UriPrefix.Length..])]
            : [.. hosts.SelectMany(host => (string[])[host, host.Split('.')[0]]).Distinct()];
    }

    private static (List<string> Uris, List<string> Hosts) NamesIn(X509Certificate2 certificate)
    {
        List<string> uris = [];
        List<string> hosts = [];
        try
        {
            foreach (var extension in certificate.Extensions.Where(extension => extension.Oid?.Value == AlternativeNames))
            {
                var names = new AsnReader(extension.RawData, AsnEncodingRules.DER).ReadSequence();
                while (names.HasData)
                {
                    var tag = names.PeekTag();
                    if (tag.HasSameClassAndValue(Uri))
                        uris.Add(names.ReadCharacterString(UniversalTagNumber.IA5String, Uri));
                    else if (tag.HasSameClassAndValue(DnsName))
                        hosts.Add(names.ReadCharacterString(UniversalTagNumber.IA5String, DnsName));
                    else
                        names.ReadEncodedValue();
                }
            }
            return (uris, hosts);
        }
        catch (AsnContentException)
        {
            return ([], []);
        }
    }
}
