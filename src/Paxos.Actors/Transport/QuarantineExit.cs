using Akka.Actor;
using Akka.Event;
using Paxos.Remoting.Sockets;

namespace Paxos.Actors.Transport;

/// <summary>Shuts down an actor system that only a restart can bring back.</summary>
internal static class QuarantineExit
{
    /// <summary>Quarantines must prevent all calls for this long. By then, those of processes that have ended are forgotten.</summary>
    public static readonly TimeSpan Patience = LinkQuarantine.Memory + TimeSpan.FromSeconds(5);

    public static async Task RunAsync(ActorSystem system, Task<string> reason)
    {
        system.Log.Error("The actor system shuts down, because paxos.quarantine.exit is on. {0}", await reason.ConfigureAwait(false));
        // With this reason, Paxos skips its graceful shutdown, which may find no quorum.
        await CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.ClusterDowningReason.Instance).ConfigureAwait(false);
    }
}
