using Paxos.Actors.Clients;
using Paxos.Actors.Log;
using Paxos.Actors.StateMachines;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.MultiPaxos;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>Sessions of an app that is not a member. The app calls three nodes.</summary>
[Trait("Tier", "ci")]
public sealed class ClientSessionsSpec
{
    private const string Machine = "visits";
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public Task A_session_ends_at_once_when_it_is_disposed() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync();
        var app = cluster.StartApp(setup: PaxosSetup.Empty);
        var visits = VisitsOf(app);
        var session = await visits.OpenSessionAsync(Timeout);
        Assert.Equal(new Count(1, 1, session.Number), await session.ApplyAsync("hello"));
        await session.DisposeAsync();
        Assert.Equal(0, (await visits.QueryAsync("")).Sessions);
        Assert.True(session.Ended.IsCancellationRequested);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => session.ApplyAsync("hello"));

        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => visits.OpenSessionAsync(TimeSpan.FromMilliseconds(999)));
        var unknown = app.StateMachine<string, Count>("unknown");
        var refused = await Assert.ThrowsAsync<ArgumentException>(() => unknown.OpenSessionAsync(Timeout));
        Assert.Contains("'unknown'", refused.Message, StringComparison.Ordinal);
    });

    [Fact]
    public Task A_session_ends_after_its_timeout_when_the_process_of_the_app_is_gone() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync();
        var app = cluster.StartApp(setup: PaxosSetup.Empty);
        var session = await VisitsOf(app).OpenSessionAsync(Timeout);
        await cluster.CrashAsync("app");
        Assert.True(session.Ended.IsCancellationRequested);
        var visits = VisitsOf(cluster["a"]);
        await VirtualTime.DelayAsync(Timeout - TimeSpan.FromSeconds(1));
        Assert.Equal(1, (await visits.QueryAsync("")).Sessions);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));
        Assert.Equal(0, (await visits.QueryAsync("")).Sessions);
    });

    [Fact]
    [Trait("Protocol", "paxos")]
    public Task A_session_outlives_lost_messages_and_a_leader_that_is_cut_off() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync();
        var app = cluster.StartApp(setup: PaxosSetup.Empty);
        var session = await LogSession.OpenAsync(new RemoteMachine(app.Calls, Machine), Timeout, CancellationToken.None);

        var lost = cluster.Network.Lose<Accept>(times: 4, group: Machine);
        await RenewedAsync();
        Assert.Equal(4, lost.Fired);

        var cutOff = await ServedByLeaderAsync(cluster, app);
        // The app still reaches this node.
        cluster.Network.Partition([cutOff], cluster.Others(cutOff));
        // Together, these steps take longer than the timeout.
        for (var i = 0; i < 4; i++)
            await RenewedAsync();
        Assert.DoesNotContain(cutOff, cluster.Others(cutOff).Select(id => cluster[id].Status.Groups[0].Leader?.ToString()));
        await session.ApplyAsync(Value.FromUtf8("hello"), CancellationToken.None);
        Assert.False(session.Ended.IsCancellationRequested);

        async Task RenewedAsync()
        {
            await VirtualTime.DelayAsync(Timeout * 0.4);
            Assert.True(session.Silence < Timeout * 0.4, "the session is not renewed");
        }
    });

    [Fact]
    [Trait("Protocol", "paxos")]
    public Task A_command_is_applied_once_when_the_member_that_got_it_ends_before_it_answers() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync();
        var app = cluster.StartApp(setup: PaxosSetup.Empty);
        await using var session = await VisitsOf(app).OpenSessionAsync(Timeout);
        Assert.Equal(1, (await session.ApplyAsync("first")).Visits);
        // The other members accept the command, but this one does not learn of it.
        var served = await ServedByLeaderAsync(cluster, app);
        var sent = cluster.Network.Watch(envelope => Describe(envelope).Contains("second", StringComparison.Ordinal));
        var lost = cluster.Network.Lose(
            envelope => envelope.Group.ToString() == Machine && envelope.To.Id.ToString() == served && envelope.Message is not Submit);
        var second = session.ApplyAsync("second");
        await sent.FiredAsync();
        await lost.FiredAsync();
        Assert.False(second.IsCompleted);
        await cluster.CrashAsync(served);
        Assert.Equal(2, (await second).Visits);
        Assert.Equal(3, (await session.ApplyAsync("third")).Visits);
    });

    // The app's first calls may go to another member. Returns the leader when the calls go there.
    private static async Task<string> ServedByLeaderAsync(SimulatedCluster cluster, PaxosClient app)
    {
        var leader = await cluster.LeaderAsync();
        await Eventually.HoldsAsync(
            async () =>
            {
                var before = Got();
                await VisitsOf(app).QueryAsync("");
                return Got() > before;
            },
            () => "the leader gets no call");
        return leader;

        int Got() => SpyingSerializer.Of(cluster.System(leader)).Got.Sum();
    }

    // The commands that a leader proposes.
    private static string Describe(NodeEnvelope envelope) =>
        envelope.Message is Accept { Entry: { Kind: EntryKind.Batch } entry } ? Batch.Decode(entry.Value).ToString() : "";

    private static IStateMachineClient<string, Count> VisitsOf(IPaxos paxos) => paxos.StateMachine<string, Count>(Machine);

    // A handover between the nodes would delay the end of a session, and would move the app's calls to another member.
    private static Task<SimulatedCluster> StartAsync() => Simulated.StartAsync(
        $"{SpyingSerializer.Settings}\npaxos.election.spread-leaders = off", setup: PaxosSetup.Empty.WithMachine(Machine, () => new Visits()));

    /// <param name="Visits">The number of commands so far.</param>
    /// <param name="Sessions">The number of open sessions.</param>
    /// <param name="Session">The session of the last command.</param>
    private sealed record Count(int Visits, int Sessions, ulong Session);

    private sealed class Visits : StateMachine<string, Count>
    {
        private readonly HashSet<ulong> sessions = [];
        private Count last = new(0, 0, 0);

        public override Count Apply(string command, in Context context) =>
            last = new Count(last.Visits + 1, sessions.Count, context.Session);

        public override Count Query(string question) => last with { Sessions = sessions.Count };

        public override void OnSessionOpened(ulong session, TimeSpan timeout, in Context context) => sessions.Add(session);

        public override void OnSessionClosed(ulong session, in Context context) => sessions.Remove(session);

        public override Action<Stream> Freeze() => _ => { };

        public override void Restore(Stream snapshot) => throw new NotSupportedException();
    }
}
