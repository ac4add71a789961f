using Akka.Actor;
using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace Paxos.Remoting.Sockets;

/// <summary>
/// Keeps the port of a client on loopback, unless its app configures remoting itself. Members answer on the client's own connection, but
/// Akka.Remote must listen somewhere, and lets everyone who connects send to the app's actors.
/// </summary>
/// <remarks>A fallback in the settings would not do, because it would also apply to an app that sets only a port.</remarks>
internal static class ClientAddress
{
    /// <summary>Returns the section of the transport with the host that applies.</summary>
    public static Config Apply(ActorSystem system, Config transport)
    {
        var isOfApp = system.Settings.HasCluster
            || transport.GetString("hostname") is { Length: > 0 }
            || transport.GetString("public-hostname") is { Length: > 0 }
            || transport.GetInt("public-port") > 0
            || (transport.GetInt("port") > 0 && !HasAkkasPort(system.Settings.Config));
        return isOfApp || !system.Settings.Config.HasPath("paxos.client")
            ? transport
            : ConfigurationFactory.ParseString($"hostname = \"{SingleNode.Host}\"").WithFallback(transport);
    }

    // Akka's default is a fixed port, which an app may also choose. The default is in the last fallback, and fallbacks share their values.
    private static bool HasAkkasPort(Config config)
    {
        const string Port = "akka.remote.dot-netty.tcp.port";
        HoconValue? byDefault = null;
        for (var layer = config.Fallback; layer is not null; layer = layer.Fallback)
            byDefault = layer.GetValue(Port) ?? byDefault;
        return ReferenceEquals(config.GetValue(Port), byDefault);
    }
}
