using System.Collections.Immutable;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Scenarios.Invariants;
using Timer = Paxos.Protocol.Timer;

namespace Paxos.Verification.ModelChecking;

/// <summary>
/// Runs the learner of a node during one move, with its snapshots. Between two moves, the learner forgets what it has asked other nodes, so
/// it begins each move as after a restart: with the newest snapshot, and the entries that the node has applied since. Otherwise the check
/// would have to tell many more states apart.
/// </summary>
internal sealed class LogLearnerHost : IHost, ILogConsumer, ISnapshotSource, ISnapshotStore
{
    private readonly LogCast cast;
    private readonly LogCascade cascade;
    private readonly NodeId self;
    private readonly Learner learner;
    private readonly SnapshotKeeper snapshots;
    private readonly Outbox outbox = new();
    private readonly List<Entry> applied = [];
    private LogSnapshot newest;
    private Value incoming;
    private ulong? awaited;

    public LogLearnerHost(LogCast cast, LogCascade cascade, LogNode node)
    {
        this.cast = cast;
        this.cascade = cascade;
        self = cast.Nodes[node.Place];
        newest = node.Snapshot;
        learner = cast.Protocol.CreateLearner(self, cast.Genesis, this, cast.Log, votes: true);
        snapshots = new SnapshotKeeper(learner, this, this, cascade.Send);
    }

    /// <summary>The last slot that the learner has applied.</summary>
    public ulong AppliedSlot => newest.Slot + (ulong)applied.Count;

    public InForce? InForce { get; private set; }

    /// <summary>Returns the state of the node after this move of its learner.</summary>
    public LogNode Save(LogNode node) => node with { Snapshot = newest, Applied = applied.ToImmutableArray(), Awaited = awaited };

    /// <summary>Starts the learner after a crash. Only the snapshot is left.</summary>
    public void Start() => Act(effects => snapshots.Start(effects));

    /// <summary>Restores the state after an earlier move. The other roles already know what the learner tells them here.</summary>
    public void GoOn(LogNode node)
    {
        var known = new Effects();
        snapshots.Start(known);
        if (node.Applied.Count > 0)
            learner.On(self, new Entries(newest.Slot + 1, node.Applied), default, known);
        if (node.Awaited is { } slot)
            learner.On(self, new WhenApplied(slot), default, known);
        awaited = node.Awaited;
    }

    public void On(NodeId from, Message message)
    {
        switch (message)
        {
            case Trimmed m when m.Through > AppliedSlot:
                cascade.Break(Invariant.Prefix, $"{self} has let go of slot {m.Through}, and has applied {AppliedSlot}");
                return;
            case Entries m when m.First > AppliedSlot + 1:
                cascade.Break(Invariant.Prefix, $"{self} was told slot {m.First}, and has applied {AppliedSlot}");
                return;
            case Entries m:
                for (var i = 0; i < m.Items.Count; i++)
                    cascade.Learned(m.First + (ulong)i, m.Items[i]);
                break;
            case WhenApplied m:
                awaited = m.Slot;
                break;
            case SnapshotChunk m:
                // The learner accepts a snapshot only from the node that it has asked, and may have forgotten that it asked this one.
                learner.OnChosen(m.Slot, from, new Effects());
                break;
        }
        Act(effects => learner.On(from, message, default, effects));
        // The leader of this node can't help the learner, so the learner asks every other node, one after the other.
        for (var i = cast.Nodes.Length; i > 0 && message is Missing { At: var at } && at == self; i--)
            Act(effects => learner.OnTimer(Timer.Retry, default, effects));
    }

    /// <summary>The learner writes a durable snapshot of its state.</summary>
    /// <param name="trims">False: the process ends before the log is trimmed.</param>
    public void TakeSnapshot(bool trims)
    {
        snapshots.On(new SnapshotWanted(AppliedSlot));
        if (trims)
            Act(effects => snapshots.OnWritten(newest.Slot, newest.State.Bytes.Length, effects));
    }

    private void Act(Action<Effects> act)
    {
        var effects = new Effects();
        act(effects);
        outbox.Add(effects, this);
        if (snapshots.HasArrived)
            Act(install => snapshots.Install(install));
    }

    void IHost.Send(NodeId to, Message message)
    {
        if (message is Applied)
            awaited = null;
        cascade.Send(to, message);
    }

    void IHost.StartTimer(Timer timer, TimeSpan min, TimeSpan max) { }

    void IHost.StopTimer(Timer timer) { }

    void IHost.Tell(Effect.Told told)
    {
        // Snapshots are moves of their own, and their number is limited.
        if (told is not SnapshotWanted)
            snapshots.On(told);
    }

    ulong ILogConsumer.TimeMs => 0;

    ulong ILogConsumer.DueMs => ulong.MaxValue;

    void ILogConsumer.Apply(ulong slot, Entry entry, Effects effects)
    {
        applied.Add(entry);
        if (entry.Kind != EntryKind.Configuration)
            return;
        var next = Configuration.Decode(entry.Value);
        if (next.Epoch > (InForce?.Configuration.Epoch ?? 0))
            InForce = new InForce(next, slot);
    }

    ISnapshotView ISnapshotSource.Freeze() => new View(InForce);

    void ISnapshotSource.Restore(Stream snapshot)
    {
        var bytes = new MemoryStream();
        snapshot.CopyTo(bytes);
        var reader = new CanonicalReader(bytes.ToArray());
        InForce = reader.Number() is > 0 and var slot ? new InForce(Configuration.Decode(new Value(reader.Bytes().ToArray())), slot) : null;
    }

    ulong ISnapshotStore.Newest => newest.Slot;

    long ISnapshotStore.SizeOf(ulong slot) => slot == newest.Slot ? newest.State.Bytes.Length : 0;

    ulong ISnapshotStore.Load(Action<Stream> restore)
    {
        if (newest.Slot > 0)
            restore(new ReadOnlyMemoryStream(newest.State.Bytes));
        return newest.Slot;
    }

    void ISnapshotStore.Write(ulong slot, Func<ISnapshotView> freeze)
    {
        var state = new MemoryStream();
        freeze().Write(state);
        Keep(slot, new Value(state.ToArray()));
    }

    SnapshotChunk? ISnapshotStore.Read(ulong slot, ulong offset) =>
        slot == 0 ? null : new SnapshotChunk(slot, offset, (ulong)newest.State.Bytes.Length, newest.State);

    bool ISnapshotStore.Receive(ulong offset, Value piece)
    {
        incoming = piece;
        return true;
    }

    bool ISnapshotStore.Accept(ulong slot, Action<Stream> restore)
    {
        Keep(slot, incoming);
        restore(new ReadOnlyMemoryStream(incoming.Bytes));
        return true;
    }

    private void Keep(ulong slot, Value state)
    {
        newest = new LogSnapshot(slot, state);
        applied.Clear();
    }

    private sealed class View(InForce? inForce) : ISnapshotView
    {
        public void Write(Stream snapshot)
        {
            var writer = new CanonicalWriter();
            writer.Number(inForce?.Slot ?? 0);
            if (inForce is not null)
                writer.Bytes(inForce.Configuration.Encode().Bytes.Span);
            snapshot.Write(writer.Written);
        }
    }
}
