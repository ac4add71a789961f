using System.Diagnostics;
using System.Diagnostics.Metrics;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Settings;
using Paxos.Actors.State;
using Paxos.Protocol;

namespace Paxos.Actors.Reports;

/// <summary>The meter "Paxos" of one node.</summary>
internal sealed class PaxosMeter : IDisposable
{
    public const string Name = "Paxos";

    // In seconds: from the writes of a fast disk to those of a disk that is slow enough to delay elections.
    private static readonly double[] DurationBuckets = [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

    private readonly Meter meter;
    private readonly Histogram<double> persist;
    private readonly Histogram<double> stage;
    private readonly StatusBoard board;

    // These two are attributes of every measurement and not of the meter, because many backends drop the attributes of meters.
    private readonly KeyValuePair<string, object?> cluster;
    private readonly KeyValuePair<string, object?> node;

    public PaxosMeter(PaxosSettings settings, StatusBoard board, Member self)
    {
        this.board = board;
        Time = settings.Time;
        cluster = new(Attributes.Cluster, settings.Cluster);
        node = new(Attributes.Node, settings.Node.ToString());
        meter = new Meter(Name);
        persist = Duration(meter, "paxos.journal.persist.duration", "The time from the start of a write until it is durable.");
        stage = Duration(
            meter,
            "paxos.log.stage.duration",
            "The duration of each stage. queue: from the arrival of a slot's first command at the leader until the slot is proposed. quorum: "
            + "from the proposal until a quorum has accepted it. apply: from the proposal until the leader has applied it. call: from the "
            + "arrival of a command at this node until its result.");

        // A node without heartbeats of a quorum cannot lead, even if it has not noticed yet.
        Gauge(
            "paxos.log.leader", null, "1 on the node that leads the group, 0 on the others.",
            log => log.State.Leader == settings.Node && board.HasHeartbeatsOfQuorum(log.State, self) ? 1 : 0);
        Gauge(
            "paxos.log.quorum_connected", null, "1 while this node hears a quorum of the group's voters.",
            log => board.HasHeartbeatsOfQuorum(log.State, self) ? 1 : 0);
        Gauge(
            "paxos.log.silent_voters", "{node}", "Voters of the group that this node does not hear.",
            log => log.State.InForce?.Configuration.Voters.Count(voter => voter != self && !board.Peers.HasRecentHeartbeat(voter.Id)) ?? 0);
        Gauge(
            "paxos.log.problem", null, "1 while a problem, such as a full disk, prevents this node from doing its part in the group.",
            log => log.State.Fault is not null || board.Storage.IsLogFailing(log.Group) ? 1 : 0);
        Gauge(
            "paxos.log.replicas_differ", null, "1 while this node knows that its replica of the group differs from that of another member.",
            log => log.Board.Reported.Differs ? 1 : 0);
        meter.CreateObservableGauge(
            "paxos.log.ballot_round", () => Rounds(settings), null,
            "The round of the leader's ballot, or of the highest ballot that this node has heard of. With Raft, the term.");
        Gauge(
            "paxos.log.chosen_slot", null, "Slots up to this one are chosen, as far as this node has heard.",
            log => (long)log.Board.Chosen);
        Gauge("paxos.log.applied_slot", null, "Slots up to this one are applied on this node.", log => (long)log.Board.Applied);
        Gauge(
            "paxos.log.trimmed_slot", null, "Slots up to this one are in a snapshot, and not in the journal any more.",
            log => (long)log.Board.Reported.Trimmed);
        Gauge(
            "paxos.log.pending_calls", "{call}", "Calls on this node that have not ended.",
            log => log.Board.Reported.Counts.PendingCalls);
        Gauge(
            "paxos.log.queue.size", "By", "Bytes of commands that wait at the leader for a slot.",
            log => log.Board.Reported.Counts.QueuedBytes);
        Gauge("paxos.state.size", "By", "The size of the group's state, as the quota counts it.", log => log.Board.StateBytes);
        meter.CreateObservableGauge("paxos.state.quota", () => OfNode(board.Quota.Bytes), "By", "The quota for the state of all groups together.");
        Counter(
            "paxos.state.quota_refusals", "{command}", "Commands that came to this node and were refused at the quota.",
            log => log.Board.Reported.Counts.QuotaRefusals.Value);
        Gauge(
            "paxos.log.idempotency.size", "By", "The memory of the idempotency keys and their results.",
            log => log.Board.Reported.KeyBytes);
        Gauge(
            "paxos.log.idempotency.keys", "{key}", "The idempotency keys that count towards the capacity.",
            log => log.Board.Reported.UserKeys);
        Gauge(
            "paxos.log.idempotency.capacity", "{key}", "The number of idempotency keys at which the group refuses new ones.",
            log => log.Board.Reported.KeyCapacity);
        Counter(
            "paxos.log.applied_commands", "{command}", "Commands that the group's state machine has applied since the cluster was formed.",
            log => (long)log.Board.Progress.Index);
        Counter(
            "paxos.log.proposals", "{slot}", "Slots that this node proposed as the leader.",
            log => log.Board.Reported.Counts.Proposals.Value);
        Counter(
            "paxos.log.leader_changes", "{change}", "How often this node heard of another leader or ballot.",
            log => log.Board.Reported.Counts.LeaderChanges.Value);
        Counter("paxos.snapshot.writes", "{snapshot}", "Snapshots that this node wrote.", log => log.Board.Reported.Counts.Snapshots.Value);
        Counter(
            "paxos.snapshot.failures", "{snapshot}", "Snapshots that could not be written.",
            log => log.Board.Reported.Counts.SnapshotFailures.Value);
        Counter(
            "paxos.snapshot.written", "By", "Bytes of the snapshots that this node wrote.",
            log => log.Board.Reported.Counts.SnapshotBytes.Value);
        meter.CreateObservableGauge(
            "paxos.snapshot.longest_hold", () => PerGroup(log => log.Board.Reported.Counts.LongestSnapshotHold.TotalSeconds), "s",
            "The longest time for which a snapshot has blocked the group's learner, so that nothing was applied.");
        meter.CreateObservableCounter(
            "paxos.log.commands", () => Outcomes(log => log.Board.Reported.Counts.Commands), "{command}",
            "Commands that came to this node, by outcome.");
        meter.CreateObservableCounter(
            "paxos.log.reads", () => Outcomes(log => log.Board.Reported.Counts.Reads), "{read}",
            "Linearizable reads that came to this node, by outcome.");
        meter.CreateObservableCounter(
            "paxos.node.sent_messages", () => OfNode(Sent.Value), "{message}",
            "Messages that this node sent to other nodes.");
        meter.CreateObservableCounter(
            "paxos.node.received_messages", () => OfNode(Received.Value), "{message}",
            "Messages that came from other nodes.");
        meter.CreateObservableGauge(
            "paxos.journal.size", () => OfNode(board.Reported.JournalBytes?.Invoke() ?? 0), "By",
            "The size of the journal file. 0: the journal is not a file.");
        meter.CreateObservableGauge("paxos.disk.free_space", FreeSpace, "By", "The free space on the disk of the data directory.");
        meter.CreateObservableGauge(
            "paxos.decisions.stored", () => OfNode((long)(board.Decisions.Known?.State.Count ?? 0)), "{decision}",
            "The decisions in this node's store.");
        meter.CreateObservableGauge(
            "paxos.decisions.disk_reserve", () => OfNode(board.Disk.Bytes), "By", "The free space at which new decisions are refused.");
        meter.CreateObservableGauge(
            "paxos.decisions.disk_room", RoomForDecisions, "By", "The free space above that reserve, on the disk of the store.");
        meter.CreateObservableGauge(
            "paxos.storage.damaged_files", () => OfNode(board.Reported.Damage.Notices.Count), "{file}",
            "Files with damage that this node has not repaired yet. The status has the remedy.");
        meter.CreateObservableCounter(
            "paxos.storage.repairs", () => OfNode(board.Reported.Damage.Repairs.Value), "{repair}",
            "How often this node has repaired a file.");
        meter.CreateObservableCounter(
            "paxos.storage.scrubbed", () => OfNode(board.Reported.Damage.ScrubbedBytes.Value), "By", "Bytes that the scrub has read.");
        meter.CreateObservableGauge(
            "paxos.node.running", () => OfNode(board.State == NodeState.Running ? 1 : 0), null,
            "1 while the node takes part.");
        meter.CreateObservableGauge(
            "paxos.node.notices", () => OfNode(board.Reported.Notices.InStatus(NoticeTopic.Peers).Count), "{notice}",
            "Problems with other nodes, such as another cluster of the same name. The status has their texts.");
        meter.CreateObservableGauge("paxos.notices", NoticesByTopic, "{notice}", "The notices in the status, by topic.");
        meter.CreateObservableGauge(
            "paxos.healing.missing_voters", () => OfNode(MissingVoters(settings)), "{node}",
            "The wanted voters minus the actual ones. 0 without self-healing.");
    }

    public Count Sent { get; } = new();

    public Count Received { get; } = new();

    public TimeProvider Time { get; }

    /// <summary>Returns the attributes of a histogram in a group: those of every measurement, and one more.</summary>
    public TagList Tags(string group, string attribute, string value) =>
        [cluster, node, new(Attributes.Group, group), new(attribute, value)];

    /// <param name="since">From <see cref="Time"/>.</param>
    public void Persisted(long since, in TagList role)
    {
        if (persist.Enabled)
            persist.Record(Time.GetElapsedTime(since).TotalSeconds, role);
    }

    public void Passed(long since, in TagList of)
    {
        if (stage.Enabled)
            stage.Record(Time.GetElapsedTime(since).TotalSeconds, of);
    }

    public void Dispose() => meter.Dispose();

    /// <summary>Creates a histogram in seconds. With the default buckets, all durations below five seconds would share one.</summary>
    public static Histogram<double> Duration(Meter meter, string name, string description) => meter.CreateHistogram(
        name, "s", description, tags: null, new InstrumentAdvice<double> { HistogramBucketBoundaries = DurationBuckets });

    private void Gauge(string name, string? unit, string description, Func<LogGroup, long> read) =>
        meter.CreateObservableGauge(name, () => PerGroup(read), unit, description);

    private void Counter(string name, string? unit, string description, Func<LogGroup, long> read) =>
        meter.CreateObservableCounter(name, () => PerGroup(read), unit, description);

    private int MissingVoters(PaxosSettings settings) =>
        settings.Healing is { } policy && board.State == NodeState.Running && board.Logs.Membership.State.InForce is { } inForce
            ? Math.Max(0, policy.Voters - inForce.Configuration.Voters.Length)
            : 0;

    private IEnumerable<Measurement<long>> NoticesByTopic()
    {
        var all = board.Current.IsFinal ? [] : board.Reported.Notices.InMetric();
        return Notices.Labels.Select(each =>
            new Measurement<long>(all.Count(topic => topic == each.Topic), cluster, node, new(Attributes.Topic, each.Label)));
    }

    private IEnumerable<Measurement<long>> FreeSpace() => board.Reported.FreeBytes?.Invoke() is { } bytes ? [OfNode(bytes)] : [];

    private IEnumerable<Measurement<long>> RoomForDecisions() => board.Disk.RoomBytes is { } bytes ? [OfNode(Math.Max(0, bytes))] : [];

    private Measurement<long> OfNode(long value) => new(value, cluster, node);

    private IEnumerable<Measurement<T>> PerGroup<T>(Func<LogGroup, T> read)
        where T : struct =>
        board.Logs.All.Select(log => new Measurement<T>(read(log), cluster, node, new(Attributes.Group, log.Group.ToString())));

    private IEnumerable<Measurement<long>> Rounds(PaxosSettings settings) => board.Logs.All.Select(log => new Measurement<long>(
        (long)log.State.Ballot.Round,
        cluster,
        node,
        new(Attributes.Group, log.Group.ToString()),
        new(Attributes.Protocol, settings.ProtocolOf(log.Group))));

    private IEnumerable<Measurement<long>> Outcomes(Func<LogGroup, IReadOnlyList<(string Outcome, Count Count)>> read) =>
        board.Logs.All.SelectMany(log => read(log).Select(one => new Measurement<long>(
            one.Count.Value, cluster, node, new(Attributes.Group, log.Group.ToString()), new(Attributes.Outcome, one.Outcome))));
}
