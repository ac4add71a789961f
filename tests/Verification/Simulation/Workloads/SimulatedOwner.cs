using System.Collections.Immutable;
using System.Globalization;
using Paxos.Protocol;
using Paxos.Protocol.Leases;
using Paxos.Protocol.Log;

namespace Paxos.Verification.Simulation;

/// <summary>
/// An owner of leases. It is a process of its own with a clock of its own, and calls the log through any node. It asks for leases, renews
/// all of them with one command per interval, and releases them. It also pauses at any moment, and crashes and comes back as another
/// process of the same owner. <see cref="LeaseHold"/> tells it how long it may rely on a lease, as in production.
/// </summary>
internal sealed class SimulatedOwner(int number, LeaseChecker checker, LogSimulation world)
{
    private const int MinTimeoutMs = 400;
    private const int MaxTimeoutMs = 2000;
    private const int RenewEveryUs = MinTimeoutMs * 1000 / 4;
    private const int ActEveryUs = 50_000;
    private const int MaxPauseUs = 2_400_000;

    // The clocks of the nodes are never too fast. So the clock of the owner is at most 10 % slower than that of a leader, and the margin of
    // a fifth is enough.
    private const double MaxDrift = 0.1;
    private const ulong MarginPart = 5;

    private static readonly string[] Names = ["lease/1", "lease/2"];

    private readonly string owner = string.Create(CultureInfo.InvariantCulture, $"owner {number}");
    private readonly Random random = world.Random;

    // The leases of this process, and those that it is releasing.
    private readonly Dictionary<string, HeldLease> leases = new(StringComparer.Ordinal);
    private readonly HashSet<string> asked = new(StringComparer.Ordinal);

    // The node that the process calls, and the leader that this node has named.
    private SimulatedNode? node;
    private NodeId leader;

    private UInt128 process;
    private int life;
    private double clockRate;
    private long clockUs;
    private long pausedUntilUs;

    private ulong NowMs => (ulong)(clockUs + world.Schedule.NowUs * clockRate) / 1000;

    private IEnumerable<HeldLease> Valid => leases.Values.Where(lease => lease.IsValid);

    /// <summary>Starts the first process of the owner.</summary>
    public void Begin() => world.Schedule.In(random.Next(ActEveryUs), Start);

    /// <summary>A node has a notification for everyone who watches its topic.</summary>
    public void Hear(SimulatedNode from, Notified notified)
    {
        if (from == node && notified.Topic == LeaseMachine.TopicOf(process))
            Do(random.Next(2_000), () => Apply(TicketState.Decode(notified.Notification), sentMs: null));
    }

    private void Start()
    {
        if (world.IsCalm)
            return;
        process = world.NextId();
        clockUs = random.Next(1_000_000_000);
        clockRate = 1 + (random.NextDouble() * 2 - 1) * MaxDrift;
        Do(random.Next(ActEveryUs), Act);
        Do(random.Next(RenewEveryUs), Renew);
    }

    // After the storm, every owner crashes once more and does not restart. So its leases expire, and the log has no deadlines left.
    private void Crash()
    {
        world.Trace($"{owner} crashes");
        life++;
        pausedUntilUs = 0;
        node = null;
        foreach (var lease in leases.Values)
            checker.Remove(lease);
        leases.Clear();
        asked.Clear();
        world.Schedule.In(random.Next(1_000, random.Next(2) == 0 ? 20_000 : 500_000), Start);
    }

    private void Act()
    {
        Watch();
        var lease = Names[random.Next(Names.Length)];
        switch (random.Next(60))
        {
            case 0:
                Crash();
                return;
            case 1 or 2:
                var pauseUs = random.Next(10_000, MaxPauseUs);
                world.Trace($"{owner} pauses for {pauseUs / 1000} ms");
                world.Marks.Hit(Valid.Any(), LeaseMarks.Paused);
                pausedUntilUs = world.Schedule.NowUs + pauseUs;
                break;
            case 3 or 4 when leases.GetValueOrDefault(lease) is { Hold.HasEnded: false } held:
                held.Hold.End();
                checker.Remove(held);
                Release(held);
                break;
            case < 30 when !leases.ContainsKey(lease) && asked.Add(lease):
                Acquire(lease);
                break;
        }
        if (world.IsCalm)
            Crash();
        else
            Do(random.Next(2 * ActEveryUs), Act);
    }

    private void Watch()
    {
        foreach (var lease in leases.Values)
            checker.Check(lease);
        if (node?.IsUp != true || node.Leader == default || node.Leader == leader)
            return;
        world.Marks.Hit(leader != default && Valid.Any(), LeaseMarks.LeaderChanged);
        leader = node.Leader;
    }

    private void Acquire(string name)
    {
        var timeoutMs = (ulong)random.Next(MinTimeoutMs, MaxTimeoutMs);
        var waits = random.Next(3) > 0;
        var sentMs = NowMs;
        // The process may crash while the command is on its way. Then the log may get the command after those of the next process.
        if (random.Next(8) == 0)
            Do(random.Next(2_000), Crash);
        Call(new LeaseCommand.Acquire(name, owner, process, timeoutMs, waits, Note: ""), (outcome, value) =>
        {
            asked.Remove(name);
            if (outcome != Outcome.Done)
                return;
            var answer = LeaseAnswer.Decode(value);
            world.Marks.Hit(answer.Ticket == 0, LeaseMarks.Refused);
            if (answer.Ticket == 0)
                return;
            var lease = new HeldLease(name, owner, answer.Ticket, new LeaseHold(timeoutMs, timeoutMs / MarginPart), () => NowMs);
            leases.Add(name, lease);
            checker.Add(lease);
            lease.Hold.OnRenewed(sentMs, answer.Token);
            checker.Check(lease);
        });
    }

    // An answer may come after the next renewal was sent, and answers may come in any order.
    private void Renew()
    {
        Do(RenewEveryUs, Renew);
        var tickets = leases.Values.Where(lease => !lease.Hold.HasEnded).Select(lease => lease.Ticket).ToImmutableArray();
        if (tickets.Length == 0)
            return;
        var sentMs = NowMs;
        Call(new LeaseCommand.Renew(tickets), (outcome, value) =>
        {
            if (outcome == Outcome.Done)
                Apply(TicketState.Decode(value), sentMs);
        });
    }

    // The owner does not ask for the lease again before the log has confirmed the release.
    private void Release(HeldLease lease) => Call(new LeaseCommand.Release(lease.Ticket), (outcome, _) =>
    {
        if (outcome == Outcome.Done)
            leases.Remove(lease.Lease);
        else
            Do(random.Next(ActEveryUs), () => Release(lease));
    });

    /// <param name="sentMs">The time at which the renewal was sent. Null: the states come from a notification.</param>
    private void Apply(ImmutableArray<TicketState> states, ulong? sentMs)
    {
        foreach (var state in states)
        {
            if (leases.Values.FirstOrDefault(each => each.Ticket == state.Ticket) is not { Hold.HasEnded: false } lease)
                continue;
            if (!state.IsValid)
            {
                lease.Hold.End();
                checker.Remove(lease);
                leases.Remove(lease.Lease);
                continue;
            }
            var waited = lease.Hold.Token == 0;
            if (sentMs is { } sent)
                lease.Hold.OnRenewed(sent, state.Token);
            else
                lease.Hold.OnGranted(state.Token);
            world.Marks.Hit(waited && lease.IsValid, LeaseMarks.WonFromQueue);
            checker.Check(lease);
        }
    }

    private void Call(LeaseCommand command, Action<Outcome, Value> ended)
    {
        if (node?.Front is null)
            node = world.Nodes.FindAll(each => each.Front is not null) is { Count: > 0 } up ? up[random.Next(up.Count)] : null;
        var (called, began) = (node, life);
        if (called is null)
            End(Outcome.NotApplied, default);
        else
            called.At(world.Schedule.NowUs, () => Submit(called));

        void Submit(SimulatedNode to)
        {
            if (to.Front is { } front)
                front.Submit(CheckedLeases.Encode(command), null, End);
            else
                End(Outcome.NotApplied, default);
        }

        void End(Outcome outcome, Value value) => Do(random.Next(500), () =>
        {
            // Another node may still reach the leader.
            if (outcome != Outcome.Done && node == called)
                node = null;
            ended(outcome, value);
        }, began);
    }

    private void Do(long us, Action what) => Do(us, what, life);

    // While the process is paused, everything waits in order. When it has ended, nothing happens any more.
    private void Do(long us, Action what, int began) => world.Schedule.In(us, () =>
    {
        if (life != began)
            return;
        if (world.Schedule.NowUs < pausedUntilUs)
            Do(pausedUntilUs - world.Schedule.NowUs, what, began);
        else
            what();
    });
}

/// <summary>A lease that a process holds or waits for, as the process knows it.</summary>
/// <param name="Now">Reads the clock of the owner, in milliseconds. It goes on while the owner is paused.</param>
internal sealed record HeldLease(string Lease, string Owner, ulong Ticket, LeaseHold Hold, Func<ulong> Now)
{
    /// <summary>True if the owner relies on the lease at this moment.</summary>
    public bool IsValid => Hold.IsValidAt(Now());

    public override string ToString() => $"{Owner} with token {Hold.Token}";
}
