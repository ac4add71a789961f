using Akka.Configuration;
using Paxos.Actors.Limits;

namespace Paxos.Actors.Settings;

/// <summary>The limits in bytes of a node's buffers, from their settings and the <see cref="MemoryBudget"/>.</summary>
internal sealed class BufferLimits
{
    public BufferLimits(Config paxos)
    {
        var read = new SettingReader(paxos, "paxos");
        Budget = MemoryBudget.Read(read);
        Clients = new ClientBuffers(Budget);
        Watches = Clients.New(read.Bytes("log.watch-buffer-bytes"), divisor: 8);
        Replies = Clients.New(read.Bytes("limits.nodes.max-reply-bytes"), divisor: 8);
        Waits = Clients.New(new ByteSetting(long.MaxValue, IsDefault: true), divisor: 8);
        DecisionsInFlight = Budget.Cap(read.Bytes("decisions.max-in-flight-bytes"), 16, Budget.Of(MemoryShare.Decisions) / 3);
        DecisionsLoaded = Budget.Cap(read.Bytes("decisions.max-loaded-bytes"), 16, Budget.Of(MemoryShare.Decisions) / 3);
        QueuedForNode = Budget.Cap(read.Bytes("limits.nodes.max-queued-bytes"), 16, Budget.Of(MemoryShare.Peers));
        UncheckedCalls = Budget.Cap(read.Bytes("limits.nodes.max-unchecked-bytes"), 32, Budget.Of(MemoryShare.UncheckedCalls));
    }

    public MemoryBudget Budget { get; }

    public ClientBuffers Clients { get; }

    /// <summary>The events that wait for the watchers of all groups.</summary>
    public SharedBuffer Watches { get; }

    /// <summary>The replies that wait for all apps.</summary>
    public SharedBuffer Replies { get; }

    /// <summary>The callers that wait for a decision.</summary>
    public SharedBuffer Waits { get; }

    public long DecisionsInFlight { get; }

    public long DecisionsLoaded { get; }

    /// <summary>The chosen values that wait for the learner. Beyond it, the acceptor takes no new names.</summary>
    public long DecisionsOpen => Budget.Of(MemoryShare.Decisions) / 4;

    public long QueuedForNode { get; }

    public long UncheckedCalls { get; }
}
