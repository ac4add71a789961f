using Akka.Actor;
using Akka.Configuration;
using Akka.Remote.Transport.DotNetty;
using Paxos.Actors.Exceptions;
using Paxos.Remoting;

namespace Paxos.Actors.Settings;

/// <summary>The checks of a node's settings that need no running actor system.</summary>
internal static class StartCheck
{
    /// <exception cref="PaxosConfigurationException">Artery is on.</exception>
    public static void RefuseArtery(Config config)
    {
        if (config.HasPath("akka.remote.artery.enabled") && new SettingReader(config.GetConfig("akka.remote"), "akka.remote").Flag("artery.enabled"))
        {
            throw SettingReader.Wrong(
                "akka.remote",
                "artery.enabled",
                "is on, but Paxos supports only the classic remoting. Artery ignores the address and the TLS settings in "
                + "akka.remote.dot-netty.tcp, so its port could be open to everyone. Turn it off");
        }
    }

    public static OpenPort? OpenPortOf(ActorSystem system, Config config) =>
        SingleNode.IsOn(config)
            ? null
            : OpenPort.OfNodes(config, system.Settings.Setup.Get<DotNettySslSetup>() is { HasValue: true, Value: var ssl } ? ssl : null);
}
