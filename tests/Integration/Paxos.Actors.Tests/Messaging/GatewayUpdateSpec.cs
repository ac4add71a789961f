using Akka.Actor;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Messaging;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>The messages that change a value keep the properties that their type lacks.</summary>
public sealed class GatewayUpdateSpec
{
    private const string Gold = """{"Balance":100,"Plan":"gold"}""";

    [Theory]
    [InlineData("a")]
    [InlineData("app")]
    public Task Concurrent_updates_all_count_and_keep_an_unknown_property(string process) => RunAsync(process, Gold, async app =>
    {
        var replies = await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => app.AskAsync(Deposit())));

        Assert.Equal([101, 102, 103, 104, 105], replies.Select(reply => ((UpdateSuccess<Account>)reply).Value.Balance).Order());
        Assert.Equal("""{"Balance":105,"Plan":"gold"}""", await app.StoredAsync());
    });

    [Fact]
    public Task An_update_takes_options_and_a_failed_one_is_not_applied() => RunAsync("a", Gold, async app =>
    {
        var fenced = Deposit() with { Options = new() { FencingToken = 7, Ttl = TimeSpan.FromHours(1) }, Request = "mine" };
        Assert.True(await app.AskAsync(fenced) is UpdateSuccess<Account> { Key: "key", Request: "mine" });
        Assert.NotNull((await app.Paxos.Registers.ReadAsync("key"))!.Ttl);
        (GatewayCall Call, Type Cause)[] failures =
        [
            (Deposit() with { Options = new() { FencingToken = 6 } }, typeof(StaleFencingTokenException)),
            (Deposit() with { Modify = _ => throw new InvalidOperationException() }, typeof(InvalidOperationException)),
            (Deposit() with { Key = "/" }, typeof(ArgumentException)),
            (new Update<int>("key", old => old + 1), typeof(FormatException)),
        ];

        foreach (var (call, cause) in failures)
        {
            var failed = Assert.IsType<RequestFailed>(await app.AskAsync(call));
            Assert.Equal((cause, false), (failed.Cause.GetType(), failed.MayHaveBeenApplied));
        }
        Assert.Equal("""{"Balance":101,"Plan":"gold"}""", await app.StoredAsync());
    });

    [Theory]
    [InlineData("a")]
    [InlineData("app")]
    public Task A_compare_and_set_keeps_an_unknown_property(string process) => RunAsync(process, Gold, async app =>
    {
        var done = Assert.IsType<PutSuccess>(await app.AskAsync(new CompareAndSet<Account>("key", app.Version, new(90))));

        Assert.Equal(new VersionMismatch("key", done.Version), await app.AskAsync(new CompareAndSet<Account>("key", app.Version, new(80))));
        Assert.Equal("""{"Balance":90,"Plan":"gold"}""", await app.StoredAsync());
    });

    [Theory]
    [InlineData($"[{Gold}]", typeof(ArgumentException))]
    [InlineData("""[{"Plan":"gold"}]""", typeof(FormatException))]
    public Task A_compare_and_set_that_could_lose_a_property_is_refused(string stored, Type cause) => RunAsync("a", stored, async app =>
    {
        var failed = Assert.IsType<RequestFailed>(await app.AskAsync(new CompareAndSet<Account[]>("key", app.Version, [new(90)])));

        Assert.Equal((cause, false, stored), (failed.Cause.GetType(), failed.MayHaveBeenApplied, await app.StoredAsync()));
    });

    [Theory]
    [InlineData("a")]
    [InlineData("app")]
    public Task An_update_with_a_key_is_applied_once(string process) => RunAsync(process, Gold, async app =>
    {
        var deposit = Deposit() with { Options = new() { IdempotencyKey = "once" } };

        Assert.IsType<UpdateSuccess<Account>>(await app.AskAsync(deposit));
        Assert.True(await app.AskAsync(deposit) is RequestFailed { Cause: AlreadyAppliedException, MayHaveBeenApplied: true });
        Assert.Equal("""{"Balance":101,"Plan":"gold"}""", await app.StoredAsync());
    });

    [Theory]
    [InlineData(null, true)]
    [InlineData("""{"Balance":5,"Plan":"gold"}""", true)]
    [InlineData("""{"Balance":5,"Plan":"free"}""", false)]
    [InlineData("unreadable", false)]
    public Task A_repeated_compare_and_set_gets_its_first_reply_or_admits_doubt(string? later, bool isKnown) =>
        RunAsync("a", Gold, async app =>
        {
            var call = new CompareAndSet<Account>("key", app.Version, new(90)) { Options = new() { IdempotencyKey = "once" } };
            var first = Assert.IsType<PutSuccess>(await app.AskAsync(call));
            if (later is not null)
                await app.Paxos.Register<string>("key").WriteAsync(later);

            var second = await app.AskAsync(call);

            Assert.True(isKnown ? second == first : second is RequestFailed { Cause: KeyConflictException, MayHaveBeenApplied: true });
            Assert.Equal(later ?? """{"Balance":90,"Plan":"gold"}""", await app.StoredAsync());
        });

    private static Update<Account> Deposit() => new("key", old => new(old!.Balance + 1));

    private static Task RunAsync(string process, string stored, Func<App, Task> spec) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
        IPaxos paxos = process == "app" ? cluster.StartApp() : cluster[process];
        var written = await paxos.Register<string>("key").WriteAsync(stored);
        await spec(new(paxos, cluster.System(process).ActorOf(PaxosGateway.Props(paxos)), written.Version));
    });

    private sealed record Account(int Balance);

    private sealed record App(IPaxos Paxos, IActorRef Gateway, ulong Version)
    {
        public Task<GatewayReply> AskAsync(GatewayCall call) => Gateway.Ask<GatewayReply>(call, TimeSpan.FromSeconds(30));

        public async Task<string> StoredAsync() => (await Paxos.Register<string>("key").ReadAsync())!.Value;
    }
}
