using Paxos.Protocol.Registers;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.Simulation;

/// <summary>
/// Checks that the cluster recovers after the last fault, within <see cref="SimulationOptions.CalmWithin"/>: all members are ready, know
/// the same leader, can write and read, and have applied everything. Their stores have all decisions.
/// </summary>
internal sealed class Calm(LogSimulation world)
{
    private const long AskAgainUs = 300_000;

    // Idempotency keys expire once a minute, in batches. The first batch is due after the end of every run.
    private const ulong NotDueMs = 60_000;
    private const string NewName = "last";
    private readonly HashSet<SimulatedNode> written = [];
    private readonly HashSet<SimulatedNode> read = [];
    private readonly HashSet<(SimulatedNode Node, string Name)> decided = [];

    private readonly HashSet<SimulatedLog> served = [];
    private readonly SideWriter[] writers = [.. world.Groups.Skip(1).Select(group => new SideWriter(group, world))];

    private string[] names = [];

    private bool DecidesNames => world.Options.Deciders > 0;

    public void Run()
    {
        var before = world.Invariants.ChosenThrough;
        names = !DecidesNames ? [] : [.. world.Decisions.Names.Take(1).Concat(world.Decisions.Names.TakeLast(1)).Append(NewName).Distinct()];
        Ask();
        if (!world.RunUntil(world.Schedule.NowUs + (long)world.Options.CalmWithin.TotalMicroseconds, IsDone))
            return;
        if (!IsDone())
            world.Invariants.Break(LogInvariant.Progress, Describe(before));
        else
            Judge();
        world.Trace($"{world.Invariants.Broken?.ToString() ?? "all is well"}");
    }

    private void Ask()
    {
        world.Administrator.Finish();
        foreach (var node in world.Administrator.Living.Where(node => node.Front is not null))
        {
            if (!written.Contains(node))
                SimulatedApp.Write(world, node, () => written.Add(node));
            if (!read.Contains(node))
                SimulatedApp.Read(world, node, () => read.Add(node));
            foreach (var name in names.Where(name => !decided.Contains((node, name))))
                Decider.Decide(world, node, name, () => decided.Add((node, name)));
            foreach (var log in node.Logs.Skip(1).Where(log => !served.Contains(log)))
            {
                writers[log.Group.Number - 1].Write(node, isDone =>
                {
                    if (isDone)
                        served.Add(log);
                });
            }
        }
        if (!IsDone())
            world.Schedule.In(AskAgainUs, Ask);
    }

    private bool IsDone()
    {
        if (!world.Administrator.IsDone || world.Service?.IsDone == false)
            return false;
        var leader = default(Protocol.NodeId);
        foreach (var node in world.Administrator.Living)
        {
            if (leader == default)
                leader = node.Leader;
            if (!IsDone(node) || node.Leader == default || node.Leader != leader)
                return false;
        }
        return world.Groups.Skip(1).All(IsDone);
    }

    private bool IsDone(SimulatedGroup group)
    {
        var logs = world.Administrator.Living.Select(node => node.Logs[group.Number]).ToList();
        return logs[0].Leader != default && logs.TrueForAll(log =>
            log.Leader == logs[0].Leader
            && served.Contains(log)
            && log.Front is { Pending: 0 }
            && log.InForce.Epoch == world.Invariants.Newest.Epoch
            && log.Replica?.AppliedSlot == group.Invariants.ChosenThrough);
    }

    private bool IsDone(SimulatedNode node) =>
        written.Contains(node)
        && read.Contains(node)
        && node.Logs.All(log => log.Life is { WhyNotReady: null } life && life.State.HasSettled(world.Invariants.Newest.Epoch))
        && names.All(name => decided.Contains((node, name)))
        && (!DecidesNames || node.Decisions!.HasMoved(world.Invariants.Newest))
        && node.Front is { Pending: 0 }
        && node.Replica is { DueMs: >= NotDueMs } replica
        && replica.AppliedSlot == world.Invariants.ChosenThrough
        && node.Decisions is { InForce.HasStore: true, Import.HasEnded: true, Store.HasSettled: true };

    private void Judge()
    {
        var replica = world.Administrator.Living.First().Replica!;
        world.History.Check(key => Read(replica, key));
        world.KeySets.ReadAll(key => Read(replica, key), world.Schedule.NowUs);
        if (world.KeySets.FindProblem() is { } problem)
            world.Invariants.Break(LogInvariant.Linearizable, problem);
    }

    private static string? Read(CheckedReplica replica, string key)
    {
        var answer = RegisterAnswer.Decode(replica.Query(new RegisterQuery.Get(key).Encode()));
        return answer.Rows.Count == 0 ? null : answer.Rows[0].Value.ToString();
    }

    private string Describe(SimulatedLog log) =>
        $", in {log.Group.Id} {(log.Leader == default ? "nobody" : log.Leader)} leads in configuration {log.InForce.Epoch}, "
        + $"{(served.Contains(log) ? "has" : "has not")} written, applied {log.Replica?.AppliedSlot} of {log.Group.Invariants.ChosenThrough}";

    private string Describe(ulong before)
    {
        var nodes = world.Administrator.Living.Select(node =>
            $"{node.Id} says {(node.Leader == default ? "nobody" : node.Leader)} leads, {(written.Contains(node) ? "has" : "has not")} written, "
            + $"{(read.Contains(node) ? "has" : "has not")} read, has decided {names.Count(name => decided.Contains((node, name)))} of {names.Length} names, "
            + $"{(node.Decisions?.HasMoved(world.Invariants.Newest) == true ? "" : "does not vote about decisions, ")}{node.Front?.Pending} calls wait, applied {node.Replica?.AppliedSlot}"
            + $"{(node.Replica?.DueMs >= NotDueMs ? "" : ", something is due")}{string.Concat(node.Logs.Skip(1).Select(Describe))}"
            + (node.Decisions is { } its ? $", {its.Store}{(its.Import.HasEnded ? "" : ", imports")}" : "")
            + string.Concat(node.Logs.Select(log => $", {log.Group.Id} has settled {log.Life?.State.SettledEpoch} {log.Life?.WhyNotReady}".TrimEnd())));
        return $"{world.Options.CalmWithin.TotalSeconds} s after the last fault, {world.Invariants.ChosenThrough} slots are chosen ({before} at the last fault); "
            + $"{world.Invariants.Newest}{(world.Administrator.IsDone ? "" : ", which is not done")}{(world.Service?.IsDone == false ? "; the service is not done" : "")}; {string.Join("; ", nodes)}";
    }
}
