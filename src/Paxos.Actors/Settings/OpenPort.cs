using System.Net;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote.Transport.DotNetty;
using Paxos.Actors.Exceptions;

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

    public static readonly IReadOnlyList<string> Names = [Nodes, Http, ZooKeeper];

    /// <summary>Returns the port for the other nodes, or null if it is safe.</summary>
    /// <param name="config">The settings of the actor system.</param>
    /// <param name="setup">The settings of TLS that the app has made in code.</param>
    public static OpenPort? OfNodes(Config config, DotNettySslSetup? setup = null)
    {
        const string Path = "akka.remote.dot-netty.tcp";
        var section = config.GetConfig(Path);
        var transport = new SettingReader(section, Path);
        var tls = new SettingReader(new SettingReader(config.GetConfig("paxos"), "paxos").Section("tls"), "paxos.tls");
        // If accept-both is on, the transport logs a warning of its own.
        if (tls.Flag("accept-both"))
            return null;
        var isMutual = setup?.RequireMutualAuthentication ?? transport.Flag("ssl.require-mutual-authentication", unset: true);
        var isTrusting = setup?.SuppressValidation ?? transport.Flag("ssl.suppress-validation");
        if (transport.Flag("enable-ssl") && isMutual && !isTrusting)
            return null;
        var host = section.GetString("hostname") is { Length: > 0 } given ? given : IPAddress.Any.ToString();
        return IsLocal(host) ? null : new OpenPort(
            Nodes,
            $"{host}:{section.GetString("port")}",
            "act as a node, and read and write everything",
            transport.Flag("enable-ssl")
                ? RemedyWithTls(isMutual, isTrusting, isInCode: setup is not null)
                : "To prevent that, turn on TLS with certificates from 'paxos certificates'.");
    }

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
        host == "localhost" || (IPAddress.TryParse(host.Trim('[', ']'), out var address) && IPAddress.IsLoopback(address));

    /// <summary>True if the host is the name of this machine, in any domain.</summary>
    public static bool IsMachineName(string host) =>
        host.Split('.')[0].Equals(Environment.MachineName.Split('.')[0], StringComparison.OrdinalIgnoreCase);

    /// <exception cref="PaxosConfigurationException">The settings do not permit one of the ports.</exception>
    public static void Check(PaxosSettings settings, params IEnumerable<OpenPort?> ports)
    {
        var refused = ports.Where(port => port is not null && !settings.InsecurePorts.Contains(port.Name)).ToList();
        if (refused.Count == 0)
            return;
        var names = string.Join(", ", refused.Select(port => $"\"{port!.Name}\""));
        throw new PaxosConfigurationException(
            string.Concat(refused.Select(port => $"Everyone who reaches {port!.Address} could {port.Danger}. {port.Remedy} "))
            + $"docs/operations/security.md shows how. If only systems that you trust reach this machine, set paxos.insecure = [{names}], or use --insecure."
            + (refused.Exists(port => port!.Name == Nodes) ? " WithPaxos has the options Certificate, Authority and Insecure." : ""));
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
