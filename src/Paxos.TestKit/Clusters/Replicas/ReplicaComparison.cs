using System.IO.Hashing;
using Paxos.Actors.StateMachines;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.TestKit.Clusters;

/// <summary>Compares all replicas of the app's state machines in one cluster, including those of processes that have ended.</summary>
/// <remarks>
/// Invariant: replicas with the same history give the same results for an entry, and then have the same state. A history is named by its
/// slot and its digest, so a cluster that a restore has replaced is not compared with its successor. Any thread may call this class.
/// </remarks>
/// <param name="seed">Chooses the order of each replica's hash collections.</param>
/// <param name="onDifference">Gets the first difference, on the thread of the replica.</param>
internal sealed class ReplicaComparison(int seed, Action<SpecFailedException>? onDifference = null)
{
    // Reading a state costs about one unit for each value. A small state is read after each slot, and a large one less often.
    private const int FirstCredit = 50_000;
    private const int CreditPerSlot = 100;

    private const int MaxSlots = 20_000;

    private const string Causes = "The machine is not deterministic. It may read a clock, a random number or a static field, depend on the "
        + "order of a hash set or a dictionary, or behave differently in another release.";

    private readonly Lock gate = new();
    private readonly Dictionary<(GroupId Group, ulong Slot, ulong DigestBefore, ulong Entry), Point> points = [];
    private readonly Dictionary<(GroupId Group, ulong Slot, ulong Digest), Point> byDigest = [];
    private readonly Queue<((GroupId, ulong, ulong, ulong) Cause, (GroupId, ulong, ulong) Result)> byAge = [];
    private readonly Dictionary<GroupId, long> credits = [];
    private readonly Dictionary<(NodeId Node, GroupId Group), Observer> newest = [];
    private int observers;
    private volatile string? difference;

    public bool IsOn { get; set; } = true;

    private bool IsActive => IsOn && difference is null;

    /// <inheritdoc cref="Actors.Platforms.Platform.ObserveReplica"/>
    public IReplicaObserver? Observe(NodeId node, GroupId group, IStateMachine machine)
    {
        if (machine is not IMachineAdapter { Machine: var own } || LibraryCode.Contains(own.GetType().Assembly))
            return null;
        lock (gate)
        {
            var state = new MachineState(machine, own, new HashOrder(((long)seed << 32) + ++observers));
            if (IsActive)
                state.Reorder();
            return newest[(node, group)] = new Observer(this, node, group, state);
        }
    }

    public void ThrowIfDifferent()
    {
        if (difference is not null)
            throw new SpecFailedException(difference);
    }

    /// <summary>Compares the last states, even if that is costly. No replica may be applying an entry.</summary>
    public void End()
    {
        lock (gate)
        {
            foreach (var observer in newest.Values)
                observer.CompareState();
            newest.Clear();
        }
    }

    private void OnApplied(Observer observer, ulong slot, ulong before, Entry entry, ulong digest)
    {
        var group = observer.Label.Group;
        var cause = (group, slot, before, XxHash3.HashToUInt64(entry.Value.Bytes.Span, (long)entry.Kind));
        if (!points.TryGetValue(cause, out var point))
        {
            var credit = credits[group] = Math.Min(FirstCredit, credits.GetValueOrDefault(group, FirstCredit) + CreditPerSlot);
            // The first replica decides for all, so that they read their states after the same slots.
            points[cause] = byDigest[(group, slot, digest)] = point = new Point(observer.Label, digest) { IsSampled = credit > 0 };
            byAge.Enqueue((cause, (group, slot, digest)));
            if (byAge.Count > MaxSlots)
                ForgetOldest();
        }
        if (point.Digest != digest)
            Report(point.First, observer.Label, $"have given different results or notifications for slot {slot}");
        else if (point.IsSampled)
            CompareState(observer, slot, digest);
    }

    private void ForgetOldest()
    {
        var (cause, result) = byAge.Dequeue();
        points.Remove(cause);
        byDigest.Remove(result);
    }

    private void CompareState(Observer observer, ulong slot, ulong digest)
    {
        observer.State.Reorder();
        if (!byDigest.TryGetValue((observer.Label.Group, slot, digest), out var point))
            return;
        var state = observer.State.Read();
        if (point.States.Count == 0)
            credits[observer.Label.Group] -= state.Cost;
        point.IsSampled = true;
        if (point.States.Find(other => other.State.DiffersFrom(state)) is { Reader: { } first })
            Report(first, observer.Label, $"have the same results, but different states after slot {slot}", isInState: true);
        else if (!point.States.Exists(other => other.State == state))
            point.States.Add((observer.Label, state));
    }

    private void Report(Label first, Label second, string how, bool isInState = false)
    {
        var who = first.Node == second.Node ? $"Two processes of node {first.Node}" : $"The nodes {first.Node} and {second.Node}";
        var restored = second.IsRestored ? second : first;
        difference = $"The replicas of the state machine '{first.Group}' differ. {who} {how}.\n{Causes}"
            + (restored.IsRestored ? $" Node {restored.Node} has restored a snapshot, so Freeze or Restore may also have lost data." : "")
            + (isInState ? " Mark a member that may differ, such as a cache, with [JsonIgnore]." : "")
            + " If the spec causes the difference on purpose, set ComparesReplicas = false on its cluster.";
        onDifference?.Invoke(new SpecFailedException(difference));
    }

    private sealed record Label(NodeId Node, GroupId Group, bool IsRestored);

    /// <summary>What the replicas had after one slot of one history.</summary>
    private sealed record Point(Label First, ulong Digest)
    {
        public bool IsSampled { get; set; }

        public List<(Label Reader, StatePrint State)> States { get; } = [];
    }

    private sealed class Observer(ReplicaComparison owner, NodeId node, GroupId group, MachineState state) : IReplicaObserver
    {
        private (Replica? Replica, ulong Slot, ulong Digest) last;

        public Label Label { get; private set; } = new(node, group, IsRestored: false);

        public MachineState State => state;

        public void OnApplied(Replica replica, Entry entry)
        {
            lock (owner.gate)
            {
                if (owner.IsActive)
                    owner.OnApplied(this, replica.AppliedSlot, last.Digest, entry, replica.Digest);
                last = (replica, replica.AppliedSlot, replica.Digest);
            }
        }

        // A restore is compared with this state later.
        public void OnFreezing() => CompareState();

        public void OnRestored(Replica replica)
        {
            (last, Label) = ((replica, replica.AppliedSlot, replica.Digest), Label with { IsRestored = true });
            CompareState();
        }

        public void CompareState()
        {
            lock (owner.gate)
            {
                // A replica that is beyond the last slot has stopped within an entry or a restore.
                if (owner.IsActive && last.Replica?.AppliedSlot == last.Slot)
                    owner.CompareState(this, last.Slot, last.Digest);
            }
        }
    }
}
