using Akka.Configuration;
using Paxos.Actors.Limits;

namespace Paxos.Actors.Settings;

/// <summary>
/// The limits in bytes of a node's buffers. Each one is its setting, or a share of the process's memory if that is less. reference.conf
/// names the shares.
/// </summary>
internal sealed class BufferLimits
{
    public BufferLimits(Config paxos)
    {
        var read = new SettingReader(paxos, "paxos");
        Watches = new SharedBuffer(MemoryBudget.Share(read.AtLeastOne("log.watch-buffer-bytes"), 8));
        DecisionsInFlight = MemoryBudget.Share(read.AtLeastOne("decisions.max-in-flight-bytes"), 16);
        DecisionsLoaded = MemoryBudget.Share(read.AtLeastOne("decisions.max-loaded-bytes"), 16);
        QueuedForNode = MemoryBudget.Share(read.AtLeastOne("limits.nodes.max-queued-bytes"), 16);
        Replies = MemoryBudget.Share(read.AtLeastOne("limits.nodes.max-reply-bytes"), 8);
        UncheckedCalls = MemoryBudget.Share(read.AtLeastOne("limits.nodes.max-unchecked-bytes"), 32);
    }

    /// <summary>The events that wait for the watchers of all groups.</summary>
    public SharedBuffer Watches { get; }

    public long DecisionsInFlight { get; }

    public long DecisionsLoaded { get; }

    public long QueuedForNode { get; }

    public long Replies { get; }

    public long UncheckedCalls { get; }
}
