using Akka.Actor;
using Akka.Configuration;

namespace Paxos.Actors.Settings;

/// <summary>Reads the addresses that the settings of Akka.NET name. Remoting need not have started.</summary>
internal static class AkkaAddresses
{
    public const string Seeds = "akka.cluster.seed-nodes";

    private const string Transport = "akka.remote.dot-netty.tcp";

    /// <summary>Returns the host under which other systems know this one.</summary>
    public static string OwnHost(Config config) =>
        config.GetString($"{Transport}.public-hostname") is { Length: > 0 } shown ? shown
        : config.GetString($"{Transport}.hostname") is { Length: > 0 } bound ? bound
        : Environment.MachineName;

    /// <summary>Returns the seed nodes of Akka.Cluster, except for this system itself.</summary>
    public static IEnumerable<Address> OtherSeeds(Config config) => config.GetStringList(Seeds, [])
        .Select(text => ActorPath.TryParseAddress(text, out var seed) ? seed : null)
        .OfType<Address>()
        .Where(seed => seed.Host is not null && !IsOwn(config, seed));

    /// <summary>Returns the hosts that Akka.Discovery's method <c>config</c> has for a service.</summary>
    public static IEnumerable<string> HostsOfService(Config config, string name)
    {
        var services = config.GetValue(config.GetString("akka.discovery.config.services-path", "akka.discovery.config.services"));
        var endpoints = services?.GetObject()?.GetKey(name)?.GetObject()?.GetKey("endpoints")?.GetStringList() ?? [];
        return endpoints.Select(text => text.LastIndexOf(':') is > 0 and var colon ? text[..colon] : text);
    }

    private static bool IsOwn(Config config, Address address)
    {
        var port = config.GetInt($"{Transport}.public-port") is > 0 and var shown ? shown : config.GetInt($"{Transport}.port");
        return address.Port == port
            && (address.Host!.Equals(OwnHost(config), StringComparison.OrdinalIgnoreCase) || OpenPort.IsMachineName(address.Host));
    }
}
