using System.Collections.Immutable;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Reception;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Actors.Users;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.MultiPaxos;
using Paxos.Protocol.Registers;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests.Clients;

/// <summary>Many sessions of one process in a cluster.</summary>
public sealed class JointRenewalsSpec
{
    private const string Machine = "echo", Registers = "default";
    private const int Count = 20;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);
    private static readonly PaxosSetup Setup = PaxosSetup.Empty.WithMachine(Machine, () => new Echo());

    [Fact]
    [Trait("Protocol", "paxos")]
    public Task A_client_renews_its_sessions_with_one_command() => Sessions_share_a_command("app", Registers);

    [Theory]
    [Trait("Tier", "ci")]
    [Trait("Protocol", "paxos")]
    [InlineData("app", Machine)]
    [InlineData("b", Registers)]
    [InlineData("b", Machine)]
    public Task Sessions_share_a_command(string process, string group) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(setup: Setup);
        IPaxos paxos = process == "app" ? cluster.StartApp(setup: PaxosSetup.Empty) : cluster[process];
        var ends = await Task.WhenAll(Enumerable.Range(0, Count).Select(async _ => group == Machine
            ? (await paxos.StateMachine<string, string>(Machine).OpenSessionAsync(Timeout)).Ended
            : (await paxos.Registers.OpenSessionAsync(Timeout)).Ended));
        var renewals = RenewalsIn(cluster, group);

        await VirtualTime.DelayAsync(Timeout + TimeSpan.FromSeconds(2));

        Assert.Equal(Enumerable.Repeat(Count, 3), renewals.Values);
        Assert.DoesNotContain(ends, ended => ended.IsCancellationRequested);
    });

    [Theory]
    [InlineData("app")]
    [InlineData("a")]
    public Task A_session_that_one_group_has_lost_ends_alone(string process) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.registers.groups = 2", nodes: 1);
        var store = (ReplicatedRegisters)(process == "app" ? cluster.StartApp().Registers : cluster[process].Registers);
        var calls = ((ReplicatedRegisters)cluster["a"].Registers).Calls;
        var sessions = await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => store.OpenSessionAsync(Timeout)));
        var second = cluster["a"].Logs.All.Single(log => log.Group == RegisterGroups.NameOf(1));
        await new GroupCalls(second, cluster["a"].Settings)
            .ApplyAsync(new RegisterCommand.CloseSession { Session = sessions[1].Id }, idempotencyKey: null, default);

        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(6));
        Assert.Equal([false, true, false], sessions.Select(session => session.Ended.IsCancellationRequested));

        await VirtualTime.DelayAsync(Timeout);
        var listed = await calls.ListSessionsAsync(after: 0, limit: 10, default);
        Assert.Equal(new[] { sessions[0].Id, sessions[2].Id }.Order(), listed.Select(each => each.Session.Id));
    });

    [Fact]
    public void A_joint_renewal_needs_the_permissions_of_a_single_one()
    {
        var renewal = new RegisterCommand.RenewSessions(ImmutableArray.Create(1UL, 2UL));
        Assert.Equal("ann", RegisterAccess.Authorize(new User { Name = "ann", Write = ["a/"] }, renewal).User);
        Assert.Equal("", RegisterAccess.Authorize(new User { Name = "root", Admin = [""] }, renewal).User);
        var refused = Assert.Throws<NotAppliedException>(() => RegisterAccess.Authorize(new User { Name = "bob", Read = [""] }, renewal));
        Assert.Equal(NotAppliedReason.Forbidden, refused.Reason);
    }

    [Fact]
    [Trait("Tier", "ci")]
    [Trait("Protocol", "paxos")]
    public Task Ten_thousand_sessions_outlive_a_pause_of_the_leader() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var (app, leader) = (cluster.StartApp(), await cluster.LeaderAsync());
        List<IRegisterSession> sessions = [];
        for (var round = 0; round < 20; round++)
            sessions.AddRange(await Task.WhenAll(Enumerable.Range(0, 500).Select(_ => app.Registers.OpenSessionAsync(Timeout))));
        var renewals = RenewalsIn(cluster, Registers);
        await cluster.UntilAsync(() => renewals.Count == 10, "the first renewals");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(4.8));
        renewals.Clear();

        cluster.Pause(leader);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(0.9));
        cluster.Resume(leader);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(3));

        // Each member may propose a copy.
        Assert.InRange(renewals.Count, 10, 30);
        await VirtualTime.DelayAsync(Timeout);
        Assert.DoesNotContain(sessions, session => session.Ended.IsCancellationRequested);
    });

    // Collects the renewals that the leader proposes from now on, each with the number of its sessions.
    private static Dictionary<Value, int> RenewalsIn(SimulatedCluster cluster, string group)
    {
        Dictionary<Value, int> renewals = [];
        cluster.Network.Watch<Accept>(Collect, group: group);
        return renewals;

        bool Collect(Accept accept)
        {
            foreach (var command in accept.Entry.Kind == EntryKind.Batch ? Batch.Decode(accept.Entry.Value).Commands : default)
            {
                var count = Command.Decode(command) switch
                {
                    Command.KeepAlive when group == Machine => 1,
                    Command.KeepAllAlive all => all.Sessions.Count,
                    Command.Apply apply when RegisterCommand.Decode(apply.Payload) is { IsRenewal: true } renewal =>
                        (renewal as RegisterCommand.RenewSessions)?.Ids.Count ?? 1,
                    _ => 0,
                };
                if (count > 0)
                    renewals[command] = count;
            }
            return false;
        }
    }

    private sealed class Echo : StateMachine<string, string>
    {
        public override string Apply(string command, in Context context) => command;

        public override string Query(string question) => question;

        public override Action<Stream> Freeze() => _ => { };

        public override void Restore(Stream snapshot) => throw new NotSupportedException();
    }
}
