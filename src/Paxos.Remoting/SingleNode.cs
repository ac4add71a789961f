using Akka.Configuration;

namespace Paxos.Remoting;

/// <summary>Reads <c>paxos.single-node</c> from the settings of an actor system, which need not have the defaults of Paxos yet.</summary>
internal static class SingleNode
{
    /// <summary>Such a node listens only here, on a free port.</summary>
    public const string Host = "127.0.0.1";

    public static bool IsOn(Config config) => SettingText.Flag(config.GetString("paxos.single-node") ?? "") == true;

    /// <summary>Returns the section of the transport with the address that applies.</summary>
    public static Config Apply(Config config, Config transport) => IsOn(config)
        ? ConfigurationFactory.ParseString($"hostname = \"{Host}\", public-hostname = \"{Host}\", port = 0, public-port = 0")
            .WithFallback(transport)
        : transport;
}
