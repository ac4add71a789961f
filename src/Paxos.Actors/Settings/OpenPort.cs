using System.Net;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote.Transport.DotNetty;
using Paxos.Actors.Exceptions;
using Paxos.Remoting;

namespace Paxos.Actors.Settings;

/// <summary>
/// A port that other machines can reach, and that does not authenticate them. A node only opens it if <c>paxos.insecure</c> permits that.
/// </summary>
/// <param name="Name">The name in <c>paxos.insecure</c>.</param>
/// <param name="Danger">What everyone can do who reaches the port.</param>
/// <param name="Remedy">How to turn on authentication.</param>
internal sealed record OpenPort(string Name, string Address, string Danger, string Remedy)
{
    public const string Nodes = "nodes";
    public const string Http = "http";
    public const string ZooKeeper = "zookeeper";

    private const string Transport = "akka.remote.dot-netty.tcp";
    private const string NodesDanger = "act as a node, and read and write everything";

    public const string RemedyWithDotNetty = "DotNetty's transport ignores paxos.tls.authority, and accepts a certificate from any CA of "
        + "this machine. Use the transport of PaxosExtension.RemotingConfig(), or set a CustomValidator in the DotNettySslSetup.";

    public static readonly IReadOnlyList<string> Names = [Nodes, Http, ZooKeeper];

    /// <summary>Returns a member's port for the other nodes, or null if it is safe.</summary>
    /// <param name="config">The settings of the actor system.</param>
    /// <param name="setup">The settings of TLS that the app has made in code.</param>
    /// <exception cref="PaxosConfigurationException">The member has TLS, but names no CA.</exception>
    public static OpenPort? OfNodes(Config config, DotNettySslSetup? setup = null)
    {
        var transport = new SettingReader(config.GetConfig(Transport), Transport);
        var (hasTls, mixed) = (transport.Flag("enable-ssl"), OfBothKinds(config, NodesDanger));
        var trustsMachine = TrustsMachine(config, setup);
        if (mixed is not null)
            return mixed;
        if (IsLocal(HostIn(config)))
            return null;
        var isMutual = setup?.RequireMutualAuthentication ?? transport.Flag("ssl.require-mutual-authentication", unset: true);
        var isTrusting = setup?.SuppressValidation ?? transport.Flag("ssl.suppress-validation");
        if (hasTls && isMutual && !isTrusting)
            return trustsMachine ? new OpenPort(Nodes, AddressIn(config), NodesDanger, RemedyWithDotNetty) : null;
        return new OpenPort(
            Nodes,
            AddressIn(config),
            NodesDanger,
            hasTls
                ? RemedyWithTls(isMutual, isTrusting, isInCode: setup is not null)
                : "To prevent that, turn on TLS with certificates from 'paxos certificates'.");
    }

    /// <summary>Returns true if TLS accepts a certificate from any CA of this machine, because the transport is DotNetty's.</summary>
    /// <param name="config">The settings of the actor system of a member or a client.</param>
    /// <exception cref="PaxosConfigurationException">The system has TLS and the transport of Paxos, but names no CA.</exception>
    public static bool TrustsMachine(Config config, DotNettySslSetup? setup)
    {
        var reader = new TransportReader(config);
        if (!(reader.Flag($"{Transport}.enable-ssl") || reader.Flag("paxos.tls.accept-both")) || setup?.CustomValidator is not null)
            return false;
        if (!config.GetString($"{Transport}.transport-class", "").Contains(nameof(SocketTransport)))
            return true;
        if (reader.File("paxos.tls.authority") is not "")
            return false;
        throw SettingReader.Wrong("paxos.tls", "authority", "is not set, but TLS is on. A certificate from any CA of this machine "
            + "would pass for one of the cluster. Name the file with the cluster's CA there, in --authority, or in the option Authority");
    }

    /// <summary>Returns the port of remoting if <c>paxos.tls.accept-both</c> lets connections without TLS in, or else null.</summary>
    public static OpenPort? OfBothKinds(Config config, string danger) =>
        new SettingReader(config.GetConfig("paxos"), "paxos").Flag("tls.accept-both")
            ? new OpenPort(Nodes, AddressIn(config), danger, "Turn off paxos.tls.accept-both when all nodes and clients use TLS.")
            : null;

    private static string HostIn(Config config) =>
        config.GetString($"{Transport}.hostname") is { Length: > 0 } given ? given : IPAddress.Any.ToString();

    private static string AddressIn(Config config) => $"{HostIn(config)}:{config.GetString($"{Transport}.port")}";

    private static string RemedyWithTls(bool isMutual, bool isTrusting, bool isInCode)
    {
        List<string> changes = [];
        if (isTrusting)
            changes.Add(isInCode ? "SuppressValidation = false" : "suppress-validation = off");
        if (!isMutual)
            changes.Add(isInCode ? "RequireMutualAuthentication = true" : "require-mutual-authentication = on");
        return $"TLS is on, but it does not check the certificates of callers. Set {string.Join(" and ", changes)} in "
            + $"{(isInCode ? "the SslOptions or the DotNettySslSetup" : "akka.remote.dot-netty.tcp.ssl")}, and use certificates of a CA "
            + "that all nodes trust, such as those from 'paxos certificates'.";
    }

    /// <summary>True if only programs on this machine can reach the host.</summary>
    public static bool IsLocal(string host) =>
        host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
        || (IPAddress.TryParse(host.Trim('[', ']'), out var address) && IPAddress.IsLoopback(address));

    /// <summary>True if the host is the name of this machine, in any domain.</summary>
    public static bool IsMachineName(string host) =>
        host.Split('.')[0].Equals(Environment.MachineName.Split('.')[0], StringComparison.OrdinalIgnoreCase);

    /// <exception cref="PaxosConfigurationException">The settings do not permit one of the ports.</exception>
    public static void Check(PaxosSettings settings, params IEnumerable<OpenPort?> ports) => Check(settings.InsecurePorts, ports);

    /// <param name="permitted">The value of <c>paxos.insecure</c>.</param>
    /// <exception cref="PaxosConfigurationException">One of the ports is not permitted.</exception>
    public static void Check(IReadOnlyList<string> permitted, params IEnumerable<OpenPort?> ports)
    {
        var refused = ports.Where(port => port is not null && !permitted.Contains(port.Name)).ToList();
        if (refused.Count == 0)
            return;
        var names = string.Join(", ", refused.Select(port => $"\"{port!.Name}\""));
        throw new PaxosConfigurationException(
            string.Concat(refused.Select(port => $"Everyone who reaches {port!.Address} could {port.Danger}. {port.Remedy} "))
            + $"docs/operations/security.md shows how. If only systems that you trust reach this machine, set paxos.insecure = [{names}], or use --insecure."
            + (refused.Exists(port => port!.Name == Nodes) ? " Akka.Hosting has the options Certificate, Authority and Insecure." : ""));
    }

    /// <summary>Checks one port, and logs a warning if the settings permit it.</summary>
    /// <exception cref="PaxosConfigurationException">The settings do not permit the port.</exception>
    public static void Check(PaxosSettings settings, OpenPort? port, ILoggingAdapter log)
    {
        Check(settings, port);
        if (port is not null)
            log.Warning("Everyone who reaches {0} can {1}, because paxos.insecure permits it.", port.Address, port.Danger);
    }
}
