using Paxos.Actors.Monitoring;
using Paxos.Scenarios.Invariants;
using Paxos.TestKit.Runtime;

namespace Paxos.Verification.Campaign;

/// <param name="Counts">How often each <see cref="Rare"/> event has happened.</param>
internal sealed record CampaignRunResult(RunResult Run, RunPlan Plan, IReadOnlyDictionary<string, int> Counts);

/// <summary>One seed of a campaign: whole nodes with clients, faults and an operator, and then a calm in which everything must recover.</summary>
internal static class CampaignRun
{
    /// <summary>The multiples of this seed use self-healing.</summary>
    public const int HealsEvery = 6;

    private const double MinFaultSeconds = 12;
    private const double MaxFaultSeconds = 45;
    private const int IdleDeadlineEvery = 3;

    // Each wait has a bound of its own. This one catches what they miss.
    private static readonly TimeSpan TimeLimit = TimeSpan.FromMinutes(10);

    /// <param name="protocol">Null: the seed chooses.</param>
    public static async Task<CampaignRunResult> RunAsync(int seed, string? protocol = null, Action<RunEvent>? observer = null)
    {
        using var ending = new CancellationTokenSource();
        World? world = null;
        var result = await VirtualRun.RunAsync(new RunOptions(seed, TimeLimit) { Observer = observer }, () =>
        {
            var run = VirtualRun.Current!;
            var plan = RunPlan.Draw(run.Loop.Random.Fork(), protocol);
            world = new World(run, seed % HealsEvery == 0 ? plan.WithHealing() : plan) { Ending = ending.Token };
            return PlayAsync(run, world, seed, endCalls: ending.Cancel);
        }).ConfigureAwait(false);
        return new CampaignRunResult(result, world!.Plan, world.Counts);
    }

    private static async Task PlayAsync(VirtualRun run, World world, int seed, Action endCalls)
    {
        var cluster = new VirtualCluster(run) { UsesAddresses = world.Plan.Heals };
        var network = new UnreliableNetwork(world, run, cluster.Network);
        cluster.Network.Faults = network;
        var workloads = new Workloads(world);
        var site = new Site(world, cluster, workloads);
        var fleet = world.Plan.Heals ? new Fleet(world, site) : null;
        var founders = fleet is not null ? Fleet.Settings : Site.MembersSetting(Site.NodeNames[..world.Plan.Founders].Select(name => $"{name}")) + "paxos.bootstrap = on\n";
        for (var i = 0; i < world.Plan.Founders; i++)
            site.AddNode(founders);
        if (world.Plan.Migrates)
            workloads.Inherit([.. site.Nodes.Select(node => node.Name)]).WriteTo(cluster);
        foreach (var founder in site.Nodes)
            await site.StartAsync(founder);
        site.StartApp("x");
        world.Spawn(run.Loop.Outside, () => WatchMembersAsync(world, site));

        var disasters = new Disasters(world, site, workloads, network);
        var damage = new DamagedDisks(world, site, new SeededRandom(~(ulong)seed).Fork());
        var isMaintained = false;
        world.Spawn(run.Loop.Outside, async () =>
        {
            await (fleet?.RunAsync() ?? new Operator(world, site, disasters, damage).RunAsync());
            isMaintained = true;
        });
        await new Nemesis(world, site, network).RunAsync(() => world.Now.TotalSeconds > (isMaintained ? MinFaultSeconds : MaxFaultSeconds));

        world.Note(Site.Operator, "sees no more faults");
        await world.ProgressAsync(() => isMaintained, () => "the operator is not done", withinSeconds: 120);
        await world.ProgressAsync(() => fleet?.IsHealed != false, () => "the cluster has not healed");
        var mishaps = fleet is null ? null : new Mishaps(world, site, fleet);
        await (mishaps?.RunAsync() ?? Task.CompletedTask);
        await world.ProgressAsync(() => site.Members.All(IsServing), () => $"{site.Members.First(member => !IsServing(member)).Name} is not ready");
        // Self-healing would replace the sick members.
        if (fleet is null && site.Members.Count >= 3)
        {
            await new SickMinority(world, site, network).RunAsync();
            await world.ProgressAsync(() => site.Members.All(IsServing), () => "a member that was sick is not ready");
        }
        endCalls();
        await disasters.CheckAncestorsAsync();
        await workloads.CheckAsync([.. site.Members.Select(member => member.Machine.Node!)], site.Apps[0].Client!);
        site.ReadLogs();
        if (mishaps is not null && site.Nodes[0].IsMember && world.Random.Chance(0.5))
            await mishaps.ReturnBehindProxyAsync(site.Nodes[0]);
        else if (fleet is not null)
            await fleet.WipeFoundersAsync();
        else if (run.Seed % IdleDeadlineEvery == 1)
            await new IdleDeadline(world, site).CheckAsync();
    }

    private static bool IsServing(Server member) =>
        member.Machine.Node?.Status is { IsReady: true } status && status.Groups.All(group => group.Leader is not null);

    // Only damage destroys what a sync has made durable, so no other member has a reason to give up.
    private static async Task WatchMembersAsync(World world, Site site)
    {
        while (!world.IsEnding)
        {
            var intact = site.Members.Where(member => !member.IsDamaged && !member.MayBeReplaced);
            foreach (var status in intact.Select(member => member.Machine.Node?.Status).OfType<NodeStatus>())
            {
                world.Require(
                    status.State is not (NodeState.Refused or NodeState.Failed),
                    status.State == NodeState.Failed ? LogInvariant.AcknowledgedIsDurable : LogInvariant.Progress,
                    () => $"The member {status.Node} takes no part any more. {status.Reason}");
                var difference = status.Notices.FirstOrDefault(notice => notice.Contains("differs from that of", StringComparison.Ordinal));
                world.Require(difference is null, LogInvariant.Prefix, () => difference!);
            }

            await world.DelayAsync(0.5, 0.5);
        }
    }
}
