using System.Text.Json.Serialization;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.Simulation;

/// <summary>The settings of a simulation. The defaults are small, so that rare events happen within a run.</summary>
internal sealed record SimulationOptions
{
    /// <summary>1 to 9. Their names are a, b, c and so on.</summary>
    public int Voters { get; init; } = 3;

    public int Learners { get; init; }

    /// <summary>The protocol that keeps the log.</summary>
    public string Protocol { get; init; } = "paxos";

    /// <summary>The sizes of the quorums. Null: majorities.</summary>
    public QuorumRule? Rule { get; init; }

    public LogOptions Log { get; init; } = new()
    {
        Window = 4,
        BatchBytes = 64,
        QueueBytes = 512,
        PageBytes = 48,
        SnapshotEverySlots = 30,
        RetainSlots = 8,
    };

    public LogSettings Sessions { get; init; } = new()
    {
        SessionTimeout = TimeSpan.FromSeconds(1),
        SessionMaxInFlight = 8,
        IdempotencyKeep = TimeSpan.FromSeconds(5),
        DigestInterval = 10,
        DueMaxPerSlot = 2,
    };

    public LogClientOptions Clients { get; init; } = new()
    {
        MaxPending = 8,
        SubmitCommands = 3,
        RetryAfter = TimeSpan.FromMilliseconds(100),
        KeepAliveFor = TimeSpan.FromSeconds(1),
    };

    /// <summary>The timeout of a call.</summary>
    public TimeSpan CallWithin { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The number of groups, each with its own log. Apps mostly use the first.</summary>
    public int Groups { get; init; } = 1;

    /// <summary>The number of apps that use the log. Each makes one call at a time.</summary>
    public int Callers { get; init; } = 6;

    /// <summary>The number of owners that compete for leases. 0: the cluster stores no leases.</summary>
    public int LeaseOwners { get; init; }

    /// <summary>The number of apps that use decisions. Each makes one call at a time.</summary>
    public int Deciders { get; init; } = 3;

    /// <summary>True: a joining node, which may not propose decisions yet, hands calls on to the voters. False: it waits.</summary>
    public bool HandsDecisionsOn { get; init; } = true;

    /// <summary>
    /// True: the members change again only after the voters have taken over the decisions, as in real nodes. Safety must not depend on it.
    /// </summary>
    public bool WaitsForDecisions { get; init; } = true;

    /// <summary>The mean time between changes of the members. Null: none.</summary>
    public TimeSpan? ChangeEvery { get; init; }

    /// <summary>The bytes of a snapshot in one message.</summary>
    public int ChunkBytes { get; init; } = 400;

    /// <summary>The time with faults.</summary>
    public TimeSpan Storm { get; init; } = TimeSpan.FromSeconds(6);

    /// <summary>The time after the last fault within which the cluster must recover.</summary>
    public TimeSpan CalmWithin { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The probability that a message between nodes is lost.</summary>
    public double Loss { get; init; } = 0.02;

    /// <summary>The probability that a message arrives twice.</summary>
    public double Duplication { get; init; } = 0.02;

    /// <summary>The probability that a message takes up to a hundred times as long.</summary>
    public double Straggling { get; init; } = 0.02;

    /// <summary>The probability that a write takes up to a hundred times as long.</summary>
    public double SlowWrites { get; init; } = 0.02;

    /// <summary>The largest fraction by which a clock is too slow. 0.1 means ten percent.</summary>
    public double ClockDrift { get; init; }

    /// <summary>The mean time between two faults.</summary>
    public TimeSpan FaultEvery { get; init; } = TimeSpan.FromMilliseconds(400);

    /// <summary>Null: the faults are drawn from the seed.</summary>
    public IReadOnlyList<PlannedFault>? Faults { get; init; }

    /// <summary>
    /// True: a crash also loses writes that the disk has reported as durable. No protocol survives that on a quorum, so the invariants must
    /// break. <see cref="Draw"/> never sets it.
    /// </summary>
    public bool DisksLie { get; init; }

    /// <summary>The mean pause between two calls of all apps together.</summary>
    public TimeSpan CallEvery { get; init; } = TimeSpan.FromMilliseconds(20);

    public TimeSpan HeartbeatEvery { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>True: nodes hear when a process ends. Some reports are wrong, because a report is only a hint.</summary>
    public bool EndsAreSeen { get; init; }

    /// <summary>
    /// The mean time between faults that outlast idempotency keys or sessions. Null: none. If it is set, apps also reuse their keys after
    /// the log should have forgotten them.
    /// </summary>
    public TimeSpan? LongFaultEvery { get; init; }

    /// <summary>The number of apps that use transactions, prefix deletes, sessions and fencing tokens.</summary>
    public int KeySetCallers { get; init; }

    /// <summary>Null: the cluster is founded in the run, with the newest log rules and the store of decisions.</summary>
    [JsonInclude]
    internal OldDataOptions? OldData { get; init; }

    /// <summary>True: rows of the stores lose their values.</summary>
    [JsonInclude]
    internal bool Rots { get; init; }

    /// <summary>True: the apps retire ranges of decisions, and the stores delete their rows.</summary>
    [JsonInclude]
    internal bool Retires { get; init; }

    /// <summary>
    /// The nodes take their peers to be this many milliseconds away, so they overlap their rounds, vouch for reads and catch up in bursts.
    /// The network does not depend on it, because safety must not either.
    /// </summary>
    [JsonInclude]
    internal ulong RoundTripMs { get; init; }

    /// <summary>Null: the acceptors of decisions write each promise.</summary>
    [JsonInclude]
    internal Paxos.Protocol.SingleDecree.PromiseBlocks? Blocks { get; init; }

    private static bool IsIdleAt(Paxos.Protocol.Now now) => now.MonotonicMs / 64 % 4 > 0;

    // A storm file has only the public options of the log.
    [JsonInclude]
    internal int BurstPages { get => Log.BurstPages; init => Log = Log with { BurstPages = Math.Max(1, value) }; }

    [JsonInclude]
    internal bool HasShortReads { get => Log.HasShortReads; init => Log = Log with { HasShortReads = value }; }

    /// <summary>True: most votes say that the follower can wait, even while it has calls.</summary>
    [JsonInclude]
    internal bool HasIdleFollowers { get => Log.CanWait is not null; init => Log = Log with { CanWait = value ? IsIdleAt : null }; }

    /// <summary>True: nodes come and go, and only self-healing changes the members.</summary>
    public bool Heals { get; init; }

    /// <summary>True: the nodes have no standing order, and an operator orders the founding at any node, all through the run.</summary>
    [JsonInclude]
    internal bool FoundsByOrder { get; init; }

    /// <summary>True: <see cref="SimulationResult.Trace"/> records all events.</summary>
    public bool IsTraced { get; init; }

    internal Configuration Genesis
    {
        get
        {
            var names = Enumerable.Range(0, Voters + Learners).Select(i => new Member(new NodeId($"{(char)('a' + i)}"), default)).ToArray();
            var rule = TestedProtocol.Find(Protocol)!.HasFlexibleQuorums ? Rule : null;
            return new Configuration(1, names[..Voters], names[Voters..], rule) { FirstRules = OldData?.FirstRules ?? LogRules.Newest };
        }
    }

    public static SimulationOptions Draw(int seed)
    {
        var random = new Random(seed);
        var voters = random.Next(10) switch { < 6 => 3, < 9 => 5, _ => 4 };
        var calm = random.Next(4) == 0;
        var drawn = new SimulationOptions
        {
            Voters = voters,
            Learners = random.Next(4) == 0 ? 1 : 0,
            Rule = random.Next(5) == 0 ? Flexible(voters) : null,
            Log = new LogOptions
            {
                Window = random.Next(1, 9),
                BatchBytes = random.Next(8, 100),
                BatchCommands = random.Next(1, 10),
                QueueBytes = random.Next(50, 500),
                PageBytes = random.Next(8, 100),
                SnapshotEverySlots = random.Next(5, 60),
                // These two have their own random generators, so that the other values of a seed stay the same.
                EagerSlots = new Random(~seed / 19).Next(4) == 0 ? 1 + new Random(~seed / 5).Next(3) : int.MaxValue,
                SnapshotSoonestSlots = new Random(~seed).Next(240) is < 60 and var soonest ? soonest + 1 : LogOptions.Default.SnapshotSoonestSlots,
                RetainSlots = random.Next(0, 30),
                PromoteWithin = random.Next(0, 30),
                BurstPages = 4,
                HasShortReads = new Random(~(seed * 199)).Next(4) > 0,
            },
            HasIdleFollowers = new Random(~(seed * 211)).Next(3) == 0,
            Loss = calm ? 0 : random.NextDouble() * 0.1,
            Duplication = random.NextDouble() * 0.1,
            Straggling = random.NextDouble() * 0.1,
            SlowWrites = random.NextDouble() * 0.1,
            ClockDrift = random.Next(3) == 0 ? random.NextDouble() * 0.3 : 0,
            FaultEvery = TimeSpan.FromMilliseconds(random.Next(100, 1000)),
            CallEvery = TimeSpan.FromMilliseconds(random.Next(5, 60)),
            Sessions = new LogSettings
            {
                SessionTimeout = TimeSpan.FromMilliseconds(random.Next(300, 2000)),
                SessionMaxInFlight = random.Next(2, 20),
                IdempotencyKeep = TimeSpan.FromSeconds(5),
                DigestInterval = random.Next(1, 20),
                DueMaxPerSlot = random.Next(1, 4),
            },
            Clients = new LogClientOptions
            {
                MaxPending = random.Next(2, 10),
                SubmitCommands = random.Next(1, 5),
                RetryAfter = TimeSpan.FromMilliseconds(random.Next(50, 300)),
                KeepAliveFor = TimeSpan.FromMilliseconds(random.Next(200, 2000)),
            },
            Callers = random.Next(3, 10),
            ChunkBytes = random.Next(100, 2000),
            ChangeEvery = random.Next(4) == 0 ? null : TimeSpan.FromMilliseconds(random.Next(200, 1500)),
            // Without decisions, a disk may be lost as soon as the log's change is done.
            Deciders = random.Next(1, 5) * (new Random(~seed / 41).Next(4) == 0 ? 0 : 1),
            HandsDecisionsOn = new Random(~seed / 24).Next(3) == 0,
            WaitsForDecisions = new Random(~seed / 53).Next(8) != 0,
            EndsAreSeen = new Random(~seed / 37).Next(4) == 0,
            RoundTripMs = new Random(~(seed * 193)).Next(12) switch { 0 => 4, 1 => 8, 2 or 3 => 80, _ => 0 },
            Blocks = new Random(~(seed * 197)).Next(4) switch { 0 => null, 1 => new(4, 0), 2 => new(16, 3), _ => new(1024, 1) },
            Groups = new Random(~(seed * 179)).Next(8) switch { 0 => 3, 1 => 2, _ => 1 },
            // These divisors are prime to each other and to that of DrawAny, so every combination occurs.
            Rots = seed % 3 == 0,
            Retires = seed % 7 < 2,
        };
        if (seed % 11 == 0)
            drawn = WithOldData(drawn, seed);
        // A generator of its own keeps the other values of a seed the same.
        var faults = new Random(unchecked(~seed * 179));
        return faults.Next(8) == 0 ? WithLongFaults(drawn, faults) : drawn;
    }

    /// <summary>Draws a cluster that stores leases. Most of its faults are far enough apart that owners get leases.</summary>
    public static SimulationOptions DrawWithLeases(int seed)
    {
        var drawn = Draw(seed);
        var random = new Random(unchecked(~seed * 181));
        return drawn with
        {
            LeaseOwners = random.Next(2, 6),
            Storm = TimeSpan.FromSeconds(15),
            FaultEvery = TimeSpan.FromMilliseconds(random.Next(300, 3000)),
            ChangeEvery = drawn.ChangeEvery * 5,
            // A long fault needs the next leader to write only a few slots. The renewals of leases would write many.
            LongFaultEvery = null,
            Callers = 2,
            CallEvery = TimeSpan.FromMilliseconds(100),
            Deciders = Math.Min(drawn.Deciders, 1),
            Log = drawn.Log with { QueueBytes = 4000 },
            Sessions = drawn.Sessions with { SessionMaxInFlight = 40 },
            Clients = drawn.Clients with { MaxPending = 20 },
        };
    }

    /// <summary>Draws a storm for a campaign. Every fifth cluster stores leases, every tenth runs transactions, and every fifth heals itself.</summary>
    /// <remarks>Every eleventh cluster begins with the data of an earlier release.</remarks>
    public static SimulationOptions DrawAny(int seed) => (seed % 10) switch
    {
        0 or 5 or -5 => DrawWithLeases(seed),
        3 or 8 => DrawWithHealing(seed),
        7 => DrawWithTransactions(seed),
        _ => Draw(seed),
    };

    internal static SimulationOptions DrawWithOldData(int seed) => WithOldData(Draw(seed), seed);

    /// <summary>Draws a cluster that heals itself. Its timeouts are so short that ordinary faults also cause evictions.</summary>
    public static SimulationOptions DrawWithHealing(int seed)
    {
        var drawn = Draw(seed);
        return drawn with
        {
            Heals = true,
            FoundsByOrder = seed % 4 == 0,
            // Real nodes have only majorities.
            Rule = null,
            WaitsForDecisions = true,
            LongFaultEvery = null,
            Storm = TimeSpan.FromSeconds(10),
            CalmWithin = TimeSpan.FromSeconds(20),
            FaultEvery = drawn.FaultEvery * 2,
            ChangeEvery = drawn.ChangeEvery ?? TimeSpan.FromSeconds(1),
        };
    }

    internal static SimulationOptions DrawWithTransactions(int seed)
    {
        var drawn = Draw(seed);
        // Long faults need quiet periods, which these callers do not keep.
        return drawn.LongFaultEvery is not null
            ? drawn
            : drawn with { KeySetCallers = 3, Log = drawn.Log with { QueueBytes = 4000 } };
    }

    private static SimulationOptions WithOldData(SimulationOptions drawn, int seed) =>
        drawn with { OldData = OldDataOptions.Draw(new Random(unchecked(~seed * 191))) };

    // A leader that is cut off must leave more slots behind than its successor writes, so batches are small and the window is large. Calls
    // end early, so that retries come well before the idempotency keys expire.
    private static SimulationOptions WithLongFaults(SimulationOptions drawn, Random random) => drawn with
    {
        LongFaultEvery = TimeSpan.FromMilliseconds(random.Next(500, 3000)),
        Storm = TimeSpan.FromSeconds(12),
        CallWithin = TimeSpan.FromMilliseconds(300),
        CallEvery = TimeSpan.FromMilliseconds(20),
        Callers = 12,
        Clients = drawn.Clients with { MaxPending = 12, RetryAfter = TimeSpan.FromMilliseconds(50), KeepAliveFor = TimeSpan.FromMilliseconds(200) },
        Log = drawn.Log with { Window = 48, BatchCommands = 1, QueueBytes = 4000, QueueWithin = TimeSpan.FromSeconds(1) },
        Sessions = drawn.Sessions with { IdempotencyKeep = TimeSpan.FromSeconds(3) },
    };

    // Phase 1 needs more voters than phase 2.
    private static QuorumRule Flexible(int voters) => new(voters - 1, 2);
}
