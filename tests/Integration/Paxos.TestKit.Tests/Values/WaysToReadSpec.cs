using Paxos.Actors;
using Paxos.Actors.Messaging;
using Paxos.Actors.Registers;
using Paxos.TestKit.Clusters;

namespace Paxos.TestKit.Tests.Values;

/// <summary>Every way to read a typed register decodes and fails alike, on a member and on a client.</summary>
public sealed class WaysToReadSpec
{
    private const string Key = "p/limits";
    private const string Typo = """{"maxItems":"six"}""";

    private static readonly string[] Ways = ["read", "update", "watch", "local watch", "view", "get", "subscribe"];

    public static IEnumerable<object[]> Table =>
        from way in Ways from process in (string[])["a", "app"] select new object[] { way, process };

    [Fact]
    public Task A_read_is_lenient_and_names_an_unreadable_key() =>
        Each_way_is_lenient_and_names_an_unreadable_key("read", "a");

    [Theory]
    [Trait("Tier", "ci")]
    [MemberData(nameof(Table))]
    public Task Each_way_is_lenient_and_names_an_unreadable_key(string way, string process) => RunAsync(process, async app =>
    {
        await app.WriteAsync(Key, "\uFEFF// staging\r\n{ \"maxItems\": 5, }");
        Assert.Equal(5, (await ReadAsync(app, way)).MaxItems);

        await app.WriteAsync(Key, """{"maxItems":"6","MaxItmes":7}""");
        Assert.Equal(6, (await ReadAsync(app, way)).MaxItems);

        var version = await app.WriteAsync(Key, Typo);
        var failure = await Assert.ThrowsAsync<FormatException>(() => ReadAsync(app, way));
        Assert.Contains($"'{Key}' is unreadable at version {version}.", failure.Message, StringComparison.Ordinal);
    });

    private static async Task<Limits> ReadAsync(App app, string way)
    {
        var register = app.Paxos.Register<Limits>(Key);
        var throwing = new WatchOptions { OnUnreadable = failure => throw failure.Cause };
        return way switch
        {
            "read" => (await register.ReadAsync())!.Value,
            "update" => (await register.UpdateAsync(old => old!)).Value,
            "watch" => (await register.WatchAsync(options: throwing).FirstAsync()).Value!.Value,
            "local watch" =>
                (await register.WatchAsync(options: throwing with { Consistency = Consistency.Local }).FirstAsync()).Value!.Value,
            "view" => await ViewAsync(),
            "get" => await ReplyAsync(app.Send(_ => new Get<Limits>(Key))),
            _ => await ReplyAsync(app.Send(self => new Subscribe<Limits>(Key, self) { OnUnreadable = throwing.OnUnreadable })),
        };

        async Task<Limits> ViewAsync()
        {
            await using var view = await app.Paxos.Registers.OpenViewAsync<Limits>("p/");
            return view.Current.Unreadable.TryGetValue(Key, out var failure) ? throw failure : view.Current.Items[Key].Value;
        }

        static async Task<Limits> ReplyAsync(SimulatedProbe probe) => await probe.ExpectMsgAsync<GatewayReply>() switch
        {
            GetSuccess<Limits> found => found.Value,
            Changed<Limits> changed => changed.Changes[0].Value!.Value,
            RequestFailed failed => throw failed.Cause,
            _ => await ReplyAsync(probe),
        };
    }

    private static Task RunAsync(string process, Func<App, Task> test) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
        await test(new App(cluster, process, process == "app" ? cluster.StartApp() : cluster[process]));
    });

    private sealed record Limits(int MaxItems);

    private sealed record App(SimulatedCluster Cluster, string Process, IPaxos Paxos)
    {
        public async Task<ulong> WriteAsync(string key, string text) => (await Cluster["a"].Register<string>(key).WriteAsync(text)).Version;

        public SimulatedProbe Send(Func<Akka.Actor.IActorRef, GatewayRequest> request)
        {
            var probe = Cluster.CreateTestProbe(Process);
            probe.Send(Cluster.System(Process).ActorOf(PaxosGateway.Props(Paxos)), request(probe.Ref));
            return probe;
        }
    }
}
