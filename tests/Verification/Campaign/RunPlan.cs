using Paxos.Actors.Settings;
using Paxos.Actors.Storage;
using Paxos.TestKit.Runtime;

namespace Paxos.Verification.Campaign;

internal enum Disaster
{
    None,
    Restore,
    Recover,
}

internal enum LateGroup
{
    None,
    Ledger,
    Leases,
}

/// <summary>What the seed decides before a run begins. Timeouts are the shipped ones. Limits are small, so that a short run reaches them.</summary>
/// <param name="ForgetsKeys">True: the log keeps so few results that a client must not repeat a call with a transient key.</param>
internal sealed record RunPlan(string Protocol, int Founders, int RegisterGroups, LateGroup Late, Disaster Disaster, bool ForgetsKeys, string Settings)
{
    public const int GroupSegments = 3;

    // The logs are then compacted early and get full, and the learners pause. The explicit sizes keep the results of commands as they are.
    private const string LittleMemory = """
        paxos.memory-bytes = 200000
        paxos.quota-bytes = 1GiB
        paxos.log.idempotency-max-bytes = 1MiB
        paxos.log.session-results-bytes = 1MiB
        paxos.log.catch-up-bytes = 1MiB
        paxos.log.queue-bytes = 1MiB
        paxos.decisions.max-in-flight-bytes = 1MiB
        """;

    /// <summary>True: all nodes have the same settings, and only self-healing changes the members.</summary>
    public bool Heals { get; private init; }

    /// <summary>True: the founders begin with the data of an earlier release.</summary>
    public bool Migrates { get; private init; }

    /// <summary>True: the clients retire decisions, and wait for them.</summary>
    public bool Retires { get; private init; }

    public RunPlan WithHealing() =>
        this with { Heals = true, Migrates = false, Founders = Fleet.Voters, Late = LateGroup.None, Disaster = Disaster.None };

    /// <param name="protocol">Null: the seed chooses.</param>
    public static RunPlan Draw(SeededRandom random, string? protocol)
    {
        var drawn = random.Pick([ProtocolNames.Paxos, ProtocolNames.Raft]);
        var (groups, forgetsKeys, snapshotEvery) = (random.Pick([1, 1, 2]), random.Chance(0.4), random.Pick([6, 12, 30, 100]));
        var settings = $"""
            paxos.protocol = {protocol ?? drawn}
            paxos.registers.groups = {groups}
            paxos.registers.group-segments = {GroupSegments}
            paxos.election.spread-leaders = {random.Pick(["on", "off"])}
            paxos.log.snapshot-every-slots = {snapshotEvery}
            paxos.log.snapshot-soonest-slots = {snapshotEvery}
            paxos.log.retain-slots = {random.Pick([1, 3, 10])}
            paxos.log.retain-bytes = 1
            paxos.log.snapshot-chunk-bytes = {random.Pick([400, 400, 262144])}
            paxos.log.idempotency-max = {(forgetsKeys ? 3 : 100000)}
            paxos.log.idempotency-capacity = {(forgetsKeys && snapshotEvery is (12 or 30) ? "10" : "auto")}
            paxos.log.digest-interval = 10
            paxos.log.watch-history-events = {random.Pick([5, 10000])}
            paxos.log.watch-buffer = {random.Pick([2, 1000])}
            paxos.decisions.idle-after = {random.Pick(["2s", "30s"])}
            """;
        var founders = random.Pick([1, 3, 3, 3, 3, 3, 3, 5]);
        var late = random.Pick([LateGroup.None, LateGroup.None, LateGroup.Ledger, LateGroup.Leases]);
        var disaster = random.Pick([Disaster.None, Disaster.None, Disaster.None, Disaster.None, Disaster.Restore, Disaster.Recover]);
        var journal = $"""
            paxos.journal-plugin = "{random.Pick([SqliteJournal.Section, SegmentJournal.Section, SegmentJournal.Section])}"
            paxos.segment-journal.segment-bytes = {random.Pick([5000, 20000])}
            paxos.segment-journal.compaction-bytes = {random.Pick([500, 1048576])}
            """;
        var memory = groups > 1 && snapshotEvery >= 30 ? LittleMemory : "";
        // A small max-loaded-bytes makes the acceptor write checkpoints, and the store merge its index.
        var decisions = $"paxos.decisions {{ page-names = {random.Pick([1, 256])}, max-loaded-bytes = {random.Pick([700, 1048576])} }}";
        var all = string.Join('\n', settings, journal, memory, decisions);
        return new RunPlan(protocol ?? drawn, founders, groups, late, disaster, forgetsKeys, all)
        {
            Migrates = random.Chance(0.12),
            Retires = snapshotEvery is 12 or 100,
        };
    }

    /// <summary>Returns other values for settings on which results depend, for one start of a node.</summary>
    public string DrawChangedSettings(SeededRandom random) => $"""
        paxos.log.idempotency-max = {(ForgetsKeys ? random.Pick([3, 4, 6]) : 100000)}
        paxos.log.session-timeout = {random.Pick(["45s", "60s"])}
        paxos.log.digest-interval = {random.Pick([7, 10])}
        """;

    public override string ToString() =>
        $"{Protocol}, {Founders} founders, {RegisterGroups} groups of registers, late group: {Late}, disaster: {Disaster}{(Heals ? ", self-healing" : "")}";
}
