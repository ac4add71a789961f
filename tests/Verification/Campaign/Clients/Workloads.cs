using System.Text;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.Scenarios.Invariants;
using Paxos.Verification.Simulation;

namespace Paxos.Verification.Campaign;

/// <summary>Runs all kinds of calls in each process, and checks at the end what the clients were told.</summary>
internal sealed class Workloads
{
    private readonly World world;
    private readonly UniqueWrites writes;
    private readonly SharedRegisters registers;
    private readonly KeySetHistory keySets;
    private readonly Decisions decisions;
    private readonly LedgerCalls ledger;
    private readonly SenderOrder order;
    private readonly Locks locks;
    private readonly ReadinessProbe readiness;

    // The client of each loop that has not ended.
    private readonly List<Client> busy = [];

    public Workloads(World world)
    {
        var holders = new Holders(world);
        this.world = world;
        writes = new UniqueWrites(world);
        registers = new SharedRegisters(world);
        keySets = new KeySetHistory(timeoutMs: 3000, isExact: false, rare => world.Count(rare));
        decisions = new Decisions(world);
        ledger = new LedgerCalls(world, holders);
        order = new SenderOrder(world);
        locks = new Locks(world, holders);
        readiness = new ReadinessProbe(world);
    }

    /// <summary>Returns data of an earlier release for these voters, and expects to find its decisions later.</summary>
    public OldCluster Inherit(IReadOnlyList<string> voters)
    {
        var groups = world.Plan.RegisterGroups;
        var old = new OldCluster(world.Plan.Protocol, new(groups, groups == 1 ? 0 : RunPlan.GroupSegments));
        decisions.Inherit(old, voters);
        return old;
    }

    public void Start(Client client)
    {
        Repeat(client, 0.6, () => writes.CallAsync(client));
        Repeat(client, 1.0, () => client.Random.Chance(0.3) ? decisions.CallAsync(client) : registers.CallAsync(client));
        Repeat(client, 3, () => client.HasLeases && client.Random.Chance(0.3) ? locks.ObserveAsync(client) : registers.WatchAsync(client));
        Repeat(client, 2, () => client.Random.Chance(0.1) ? decisions.ListAsync(client) : CallKeySetAsync(client));
        Repeat(client, 1.5, order.Start(client));
        if (world.Plan.Retires)
            Repeat(client, 8, () => client.Random.Chance(0.4) ? decisions.RetireAsync(client) : decisions.WaitAsync(client));
        if (client.HasLedger)
            Repeat(client, 1.0, () => client.Random.Chance(0.07) ? ledger.HoldAsync(client) : ledger.CallAsync(client));
        if (client.HasLeases)
            Repeat(client, 3, () => locks.HoldAsync(client));
        if (client.Node is { } node)
            Repeat(client, 1.5, () => readiness.ProbeAsync(client, node));
    }

    /// <summary>A new cluster has replaced the old one, and may lack what was acknowledged from these times on.</summary>
    public void Forget(TimeSpan since, TimeSpan ledgerSince)
    {
        writes.Receipts.Forget(since);
        decisions.Forget(since);
        ledger.Receipts.Forget(ledgerSince);
    }

    /// <summary>Checks the state of a cluster whose faults have ended. Each member must serve every kind of call.</summary>
    public async Task CheckAsync(IReadOnlyList<PaxosExtension> members, Client app)
    {
        await world.ProgressAsync(
            () => busy.TrueForAll(client => client.Process.IsDead), () => $"a call of {busy.First(client => !client.Process.IsDead).Name} has not ended");
        try
        {
            var served = ServeAsync(app);
            await world.ProgressAsync(() => served.IsCompleted, () => $"the app {app.Name} does not get its locks");
            await served;
            foreach (var node in members)
            {
                await node.Registers.WriteAsync("last", new byte[1]);
                await writes.CheckAsync(node);
                await registers.ReadAllAsync(node);
                await ledger.CheckAsync(node);
                await order.CheckAsync(node);
            }

            var sets = (await members[0].Registers.RangeAsync("set/", limit: 1000)).Items.ToDictionary(item => item.Key, item => Encoding.UTF8.GetString(item.Value.Span));
            keySets.ReadAll(key => sets.GetValueOrDefault(key), world.NextUs, world.Era);
            await decisions.CheckAsync(world.Random.Pick(members));
            await locks.CheckAsync(world.Random.Pick(members));
        }
        catch (PaxosException e)
        {
            world.Require(false, LogInvariant.Progress, () => $"All members are ready and the faults have ended, but a call has failed: {e.Message}");
        }

        registers.Check();
        var problem = keySets.FindProblem();
        world.Require(problem is null, LogInvariant.Linearizable, () => $"For a set of registers, {problem}");
    }

    // Below the public API, because the history needs the id of a session before its opening is answered.
    private async Task CallKeySetAsync(Client client)
    {
        var operation = keySets.Begin(client.Random, world.NextUs, world.Era);
        var calls = ((ReplicatedRegisters)client.Paxos.Registers).Calls;
        var (outcome, result) = await client.CallAsync(ct => calls.ApplyAsync(operation.Command, idempotencyKey: null, ct));
        if (outcome == Outcome.Answered)
            keySets.Return(operation, result, world.NextUs);
        else if (outcome == Outcome.Refused)
            keySets.Withdraw(operation);
    }

    private static async Task ServeAsync(Client app)
    {
        await Locks.TakeAllAsync(app);
        await app.Paxos.Registers.WriteAsync("last", new byte[1]);
        await app.Paxos.StateMachine<int, long>(Ledger.Name).ApplyAsync(Ledger.Take);
    }

    private void Repeat(Client client, double maxRestSeconds, Func<Task> call) => world.Spawn(client.Process, async () =>
    {
        busy.Add(client);
        await client.RestAsync(maxRestSeconds);
        while (!world.IsEnding)
        {
            await call();
            await client.RestAsync(maxRestSeconds);
        }

        busy.Remove(client);
    });
}
