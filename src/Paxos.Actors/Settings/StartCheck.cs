using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Remote.Transport.DotNetty;
using Paxos.Actors.Exceptions;
using Paxos.Remoting;

namespace Paxos.Actors.Settings;

/// <summary>The checks of a node's settings that need no running actor system.</summary>
internal static class StartCheck
{
    /// <summary>For a system that starts the node as one of its extensions. If a setting is wrong, remoting opens no port.</summary>
    public static Setup BeforeRemoting { get; } = new ListenGuard(Passes);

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
        OpenPort.OfNodes(config, system.Settings.Setup.Get<DotNettySslSetup>() is { HasValue: true, Value: var ssl } ? ssl : null);

    private static bool Passes(ActorSystem system)
    {
        try
        {
            var config = system.Settings.Config.WithFallback(PaxosSettings.Defaults());
            var settings = new PaxosSettings(config.GetConfig("paxos"));
            if (system.Settings.Setup.Get<PaxosSetup>().GetOrElse(PaxosSetup.Empty).Transport is null)
            {
                RefuseArtery(config);
                OpenPort.Check(settings, OpenPortOf(system, config));
            }
            return true;
        }
        catch (PaxosConfigurationException)
        {
            // The extension repeats these checks, and throws.
            return false;
        }
    }
}
