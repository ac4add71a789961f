using Akka.Actor;
using Paxos.Actors.Clients;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Settings;
using Paxos.Actors.Transport;

namespace Paxos.Actors;

/// <summary>For a system that starts a node as one of its extensions. If a setting of the node is wrong, remoting opens no port.</summary>
internal static class NodeListenGuard
{
    /// <exception cref="PaxosConfigurationException">A setting is wrong.</exception>
    public static void Check(ActorSystem system)
    {
        PaxosSetup.CheckSettings(system);
        var config = system.Settings.Config.WithFallback(PaxosSettings.Defaults());
        if (ClusterRole.In(config) is not "")
            ClientSettings.Check(system);
        if (ClusterRole.IsOnlyClient(config))
            return;
        // Remoting has no address yet, and these checks need none.
        var settings = new PaxosSettings(config.GetConfig("paxos"), remotingAddress: "unknown:0");
        if (system.Settings.Setup.Get<PaxosSetup>().GetOrElse(PaxosSetup.Empty).Transport is not null)
            return;
        StartCheck.RefuseArtery(config);
        RemotingCheck.CheckMembers(system, settings);
        OpenPort.Check(settings, StartCheck.OpenPortOf(system, config));
        RemotingCheck.CheckFrame(system);
    }
}
