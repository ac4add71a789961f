using Akka.Actor;
using Akka.Actor.Setup;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Settings;
using Paxos.Remoting;

namespace Paxos.Actors;

/// <summary>For a system that starts a node as one of its extensions. If a setting of the node is wrong, remoting opens no port.</summary>
internal static class NodeListenGuard
{
    public static Setup Setup { get; } = new ListenGuard(Passes);

    private static bool Passes(ActorSystem system)
    {
        try
        {
            var config = system.Settings.Config.WithFallback(PaxosSettings.Defaults());
            if (ClusterRole.IsOnlyClient(config))
                return true;
            // Remoting has no address yet, and these checks need none.
            var settings = new PaxosSettings(config.GetConfig("paxos"), remotingAddress: "unknown:0");
            if (system.Settings.Setup.Get<PaxosSetup>().GetOrElse(PaxosSetup.Empty).Transport is null)
            {
                StartCheck.RefuseArtery(config);
                OpenPort.Check(settings, StartCheck.OpenPortOf(system, config));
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
