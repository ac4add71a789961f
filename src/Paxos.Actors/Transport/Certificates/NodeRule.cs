using System.Security.Cryptography.X509Certificates;
using System.Text;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Remoting.Security;
using Paxos.Remoting.Wire;

namespace Paxos.Actors.Transport;

/// <summary>
/// The owner of a certificate speaks only for the nodes or the client that the certificate names, and gets only the messages for these nodes.
/// </summary>
/// <param name="ownerOf">Returns to whom an address belongs. Null: it may be the address of one of the given nodes.</param>
/// <param name="hasUsers">True: clients can only send calls, because the permissions of users apply to these.</param>
internal sealed class NodeRule(
    X509Certificate2 certificate, Func<string, int, IReadOnlyList<string>, string?> ownerOf, bool hasUsers = false) : IPeerRule
{
    private readonly IReadOnlyList<string> nodes = NodeCertificate.NodesIn(certificate);
    private readonly byte[][] ids = [.. NodeCertificate.NodesIn(certificate).Select(Encoding.UTF8.GetBytes)];
    private readonly byte[][] callers = [.. CallerName.AllOf(certificate).Select(Encoding.UTF8.GetBytes)];

    private string Its => $"its certificate {Tls.Name(certificate)} is for {NodeCertificate.Text(nodes)}";

    public string? RefuseMessage(int serializer, ReadOnlySpan<byte> manifest, ReadOnlySpan<byte> message)
    {
        if (serializer != PaxosSerializer.Id)
            return null;
        if (manifest.SequenceEqual("calls"u8))
        {
            var caller = MessageGuard.Find(message, Wire.Proto.Calls.CertificateFieldNumber);
            return caller.IsEmpty || Contains(callers, caller) ? null : $"it sent calls for somebody else than {Tls.Name(certificate)}";
        }
        if (!manifest.SequenceEqual("envelope"u8))
            return hasUsers && ids.Length == 0 ? $"it sent a message that is only for nodes, but {Its}" : null;
        var member = MessageGuard.Find(message, Wire.Proto.Envelope.FromFieldNumber);
        var sender = MessageGuard.Find(member, Wire.Proto.Member.IdFieldNumber);
        if (Contains(ids, sender))
            return null;
        // This text is logged, so the sender must not choose its length.
        var name = Encoding.UTF8.GetString(sender) is var given && NodeId.IsValid(given) ? given : "?";
        return $"it sent a message as node {name}, but {Its}";
    }

    public string? RefuseAddress(string host, int port) =>
        ownerOf(host, port, nodes) is { } owner ? $"it uses the address of {owner}, but {Its}" : null;

    private static bool Contains(byte[][] names, ReadOnlySpan<byte> name)
    {
        foreach (var each in names)
        {
            if (name.SequenceEqual(each))
                return true;
        }
        return false;
    }
}
