using Akka.Configuration;
using Paxos.Remoting;

namespace Paxos.Actors.Settings;

/// <summary>The settings of <c>paxos.discovery</c> or <c>paxos.client.discovery</c>.</summary>
/// <param name="Path">The path of the section, for errors.</param>
/// <param name="Port">0: the port comes from the method.</param>
internal sealed record DiscoverySettings(string Path, string Method, string ServiceName, string PortName, int Port, TimeSpan Interval, TimeSpan Timeout)
{
    /// <summary>The method for which the service name is a host name with several addresses.</summary>
    public const string Dns = "dns";

    /// <summary>The method for which the service name is a role of Akka.Cluster.</summary>
    public const string AkkaCluster = "akka-cluster";

    /// <summary>The method for which the service name selects a fixed list in the settings of Akka.Discovery.</summary>
    private const string Fixed = "config";

    /// <summary>Returns the hosts that show on which machines the method finds nodes, or null if it may find any machine.</summary>
    /// <param name="config">The settings of the actor system.</param>
    public IEnumerable<string>? HostsIn(Config config) => Method switch
    {
        Dns => [ServiceName],
        Fixed => AkkaAddresses.HostsOfService(config, ServiceName),
        AkkaCluster => AkkaAddresses.OtherSeeds(config).Select(seed => seed.Host!).Append(AkkaAddresses.OwnHost(config)),
        _ => null,
    };

    /// <summary>Returns null if discovery is off.</summary>
    /// <param name="role">The value of <c>paxos.cluster-role</c>. It applies if the section names no method.</param>
    public static DiscoverySettings? Read(Config section, string path, string role)
    {
        var read = new SettingReader(section, path);
        var given = new DiscoverySettings(
            path, read.Text("method"), read.Text("service-name"), read.Text("port-name"), read.Number("port", 0, ushort.MaxValue),
            read.Duration("interval"), read.Timer("timeout", TimerLimits.Delay));
        return given switch
        {
            { Method: "", ServiceName: "" } => role is "" ? null : given with { Method = AkkaCluster, ServiceName = role },
            { Method: "" } => throw read.Wrong("method", $"is not set, but service-name is. Use {Dns}, config, or another method of Akka.Discovery"),
            { ServiceName: "" } => throw read.Wrong("service-name", $"is not set. The method {given.Method} needs it"),
            { Method: Dns, Port: 0 } => throw read.Wrong("port", "is not set, and DNS gives only addresses. Set the port of the members' remoting"),
            _ => given,
        };
    }
}
