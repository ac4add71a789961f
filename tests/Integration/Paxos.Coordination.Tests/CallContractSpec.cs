using Akka.Actor;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Messaging;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.Coordination.Tests;

/// <summary>Every call, on a member and on a client, in every state. docs/guide/app.md has the rules.</summary>
public sealed class CallContractSpec
{
    private const string Done = "done", Refused = "refused", Unknown = "unknown", Waits = "waits";

    // A little more than the timeout in the settings, because a client checks its deadlines with each ping.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(6);
    private static readonly TimeSpan AtOnce = TimeSpan.FromMilliseconds(300);
    private static readonly string Settings = $"{SpecJournal.Default}\npaxos.client.operation-timeout = 5s";
    private static readonly PaxosSetup Setup = PaxosSetup.Empty.WithMachine("sum", () => new Sum());
    private static readonly byte[] Value = [1];

    private static readonly Call[] Calls =
    [
        new("decide", Kind.Write, app => app.Paxos.DecideAsync($"name-{app.Round}", "x")),
        new("read decision", Kind.Read, app => app.Paxos.ReadDecisionAsync("undecided")),
        new("list decisions", Kind.Read, app => app.Paxos.ListDecisionsAsync()),
        new("retire", Kind.Write, app => app.Paxos.RetireDecisionsAsync($"old-{app.Round}", below: null, force: true)),
        new("read", Kind.Read, app => app.Store.ReadAsync("key")),
        new("range", Kind.Read, app => app.Store.RangeAsync("")),
        new("write", Kind.Write, app => app.Store.WriteAsync("key", Value)),
        new("keyed write", Kind.Write, app => app.Store.WriteAsync("key", Value, idempotencyKey: $"key-{app.Round}")),
        new("delete", Kind.Write, app => app.Store.DeleteAsync("key")),
        new("delete prefix", Kind.Write, app => app.Store.DeletePrefixAsync("old/")),
        new("forget tokens", Kind.Write, app => app.Store.ForgetFencingTokensAsync("old/")),
        new("transact", Kind.Write, app => app.Store.TransactAsync(Transaction)),
        new("update", Kind.Write, app => app.Paxos.Register<int>("count").UpdateAsync(count => count + 1)),
        new("open session", Kind.Write, app => app.Store.OpenSessionAsync(TimeSpan.FromSeconds(30))),
        new("apply", Kind.Write, app => app.Sum.ApplyAsync(1)),
        new("query", Kind.Read, app => app.Sum.QueryAsync(0)),
        new("open machine session", Kind.Write, app => app.Sum.OpenSessionAsync(TimeSpan.FromSeconds(30))),
        new("ready", Kind.Wait, app => app.Paxos.ReadyAsync()),
        new("watch", Kind.Wait, app => FirstAsync(app.Paxos.Register<string>("absent").WatchAsync())),
        new("watch batches", Kind.Wait, app => FirstAsync(app.Store.WatchBatchesAsync("", isPrefix: true))),
        new("watch machine", Kind.Wait, app => FirstAsync(app.Sum.WatchAsync("topic"))),
        new("view", Kind.Wait, app => app.Store.OpenViewAsync<string>("view/")),
        new("acquire", Kind.Wait, app => app.Paxos.Lock($"lock-{app.Round}").AcquireAsync()),
        new("try acquire", Kind.Wait, app => app.Paxos.Lock($"try-{app.Round}").TryAcquireAsync()),
        new("campaign", Kind.Wait, app => app.Paxos.Election($"election-{app.Round}").CampaignAsync("me")),
        new("get leader", Kind.Wait, app => app.Paxos.Election("election").GetLeaderAsync()),
        new("observe", Kind.Wait, app => FirstAsync(app.Paxos.Election("election").ObserveAsync())),
        new("gateway get", Kind.Read, app => app.AskAsync(_ => new Get<string>("absent"))),
        new("gateway put", Kind.Write, app => app.AskAsync(_ => new Put<string>("text", "x"))),
        new("gateway delete", Kind.Write, app => app.AskAsync(_ => new Delete("text"))),
        new("gateway delete prefix", Kind.Write, app => app.AskAsync(_ => new DeletePrefix("old/"))),
        new("gateway transact", Kind.Write, app => app.AskAsync(_ => new Transact(Transaction))),
        new("gateway apply", Kind.Write, app => app.AskAsync(_ => new Apply<int, int>("sum", 1))),
        new("gateway query", Kind.Read, app => app.AskAsync(_ => new Query<int, int>("sum", 0))),
        new("gateway subscribe", Kind.Wait, app => app.AskAsync(self => new Subscribe<string>("absent", self))),
        new("gateway subscribe machine", Kind.Wait, app => app.AskAsync(self => new Subscribe<int, int>("sum", "topic", self))),
    ];

    private enum Kind
    {
        Read,
        Write,
        Wait,
    }

    public static TheoryData<string> Callers => ["a", "app"];

    private static RegisterTransaction Transaction => new() { Then = [RegisterStep.Put("other", Value)] };

    [Theory]
    [MemberData(nameof(Callers))]
    public Task While_it_serves_all_calls_succeed(string caller) => RunAsync(caller, async (_, app) =>
        await AssertAsync(app.Begin(), Timeout, Done, Done, Done));

    [Theory]
    [MemberData(nameof(Callers))]
    public Task While_it_starts_calls_are_refused_and_waiting_ones_go_on(string caller) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = SimulatedCluster.Create(settings: Settings, setup: Setup);
        cluster.Start("a");
        var calls = new App(cluster, caller).Begin();
        await AssertAsync(calls, Timeout, Refused, Refused, Waits);
        cluster.Start("b");
        cluster.Start("c");
        await AssertAsync(calls, TimeSpan.FromSeconds(20), Refused, Refused, Done);
    });

    [Theory]
    [MemberData(nameof(Callers))]
    [Trait("Tier", "ci")]
    public Task While_it_is_cut_off_calls_time_out_and_waiting_ones_go_on(string caller) => RunAsync(caller, async (cluster, app) =>
    {
        await CutOffAsync(cluster, caller);
        var calls = app.Begin();
        await AssertAsync(calls, Timeout, Refused, $"{Refused}|{Unknown}", Waits);
        await AssertAsync(calls, TimeSpan.FromSeconds(30), Refused, $"{Refused}|{Unknown}", Waits);
        cluster.Network.Heal();
        await AssertAsync(calls, TimeSpan.FromSeconds(30), Refused, $"{Refused}|{Unknown}", Done);
    });

    [Fact]
    public Task On_a_node_that_has_failed_all_calls_end() => RunAsync("a", async (cluster, app) =>
    {
        await cluster["b"].Lock("taken").AcquireAsync();
        var queued = app.Paxos.Lock("taken").AcquireAsync();
        var view = await app.Store.OpenViewAsync<string>("");
        await cluster.AllAppliedAsync();
        await CutOffAsync(cluster, "a");
        var earlier = app.Begin();
        File.Delete(Path.Combine(cluster.DirectoryOf("a"), "identity"));
        await cluster.UntilAsync(() => cluster["a"].Status.State == NodeState.Failed, "a has failed");

        await AssertAsync(app.Begin(), AtOnce, Refused, Refused, Refused);
        await AssertAsync(earlier, Timeout, Refused, $"{Refused}|{Unknown}", Refused);
        Assert.Equal((Refused, Refused), (OutcomeOf(queued), OutcomeOf(view.Completion)));
    });

    [Fact]
    public Task A_client_waits_for_another_member_if_all_have_failed() => RunAsync("app", async (cluster, app) =>
    {
        foreach (var node in cluster.Names)
            File.Delete(Path.Combine(cluster.DirectoryOf(node), "identity"));
        await VirtualTime.DelayAsync(Timeout);
        await AssertAsync(app.Begin(), Timeout, Refused, Refused, Waits);
    });

    [Theory]
    [MemberData(nameof(Callers))]
    public Task When_it_stops_open_calls_end_and_later_ones_are_refused(string caller) => RunAsync(caller, async (cluster, app) =>
    {
        await CutOffAsync(cluster, caller);
        // The actors of the app stop too, so nobody would get a gateway's reply.
        var open = app.Begin(withGateway: false);
        await VirtualTime.DelayAsync(AtOnce);
        await app.System.Terminate();

        await AssertAsync(open, AtOnce, Refused, $"{Refused}|{Unknown}", Refused);
        await AssertAsync(app.Begin(withGateway: false), TimeSpan.FromMilliseconds(1), Refused, Refused, Refused);
    });

    [Fact]
    public Task The_calls_for_operators_are_refused_after_the_end() => RunAsync("a", async (cluster, app) =>
    {
        var node = cluster["a"];
        await app.System.Terminate();
        Task[] calls =
        [
            node.BackupAsync(Stream.Null), node.Members.RemoveAsync("b"), node.Members.TransferLeadershipAsync("b"),
            node.Members.PauseHealingAsync(), node.Registers.ReadAsync("key", Consistency.Local),
            FirstAsync(node.Registers.WatchAsync("key", isPrefix: false, options: new() { Consistency = Consistency.Local })),
            app.Sum.QueryAsync((Sum sum) => sum.Total),
        ];
        await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(1));
        Assert.All(calls, call => Assert.Equal(Refused, OutcomeOf(call)));
    });

    [Fact]
    public Task A_function_asks_the_replica_of_a_member_and_a_client_says_what_to_do() => RunAsync("a", async (cluster, app) =>
    {
        await app.Sum.ApplyAsync(7);
        Assert.Equal(7, await app.Sum.QueryAsync((Sum sum) => sum.Total));
        var refused = await Assert.ThrowsAsync<NotSupportedException>(() => new App(cluster, "app").Sum.QueryAsync((Sum sum) => sum.Total));
        Assert.Contains("Override Query", refused.Message, StringComparison.Ordinal);
    });

    private static Task RunAsync(string caller, Func<SimulatedCluster, App, Task> spec) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(settings: Settings, setup: Setup);
        var app = new App(cluster, caller);
        await app.Paxos.ReadyAsync();
        await spec(cluster, app);
    });

    private static Task CutOffAsync(SimulatedCluster cluster, string caller)
    {
        cluster.Network.Isolate(caller);
        return VirtualTime.DelayAsync(TimeSpan.FromSeconds(4));
    }

    private static async Task AssertAsync(List<(Call Call, Task Task)> calls, TimeSpan after, string reads, string writes, string waits)
    {
        await VirtualTime.DelayAsync(after);
        var wrong = calls.Where(each => !Allowed(each.Call.Kind).Split('|').Contains(OutcomeOf(each.Task)));
        Assert.False(wrong.Any(), string.Join("; ", wrong.Select(each => $"{each.Call.Name}: {OutcomeOf(each.Task)}")));

        string Allowed(Kind kind) => kind switch { Kind.Read => reads, Kind.Write => writes, _ => waits };
    }

    private static string OutcomeOf(Task call) => !call.IsCompleted ? Waits : call.Exception?.InnerException switch
    {
        null => call.IsCanceled ? "canceled" : Done,
        NotAppliedException => Refused,
        OutcomeUnknownException => Unknown,
        var other => other.GetType().Name,
    };

    private static async Task FirstAsync<T>(IAsyncEnumerable<T> events)
    {
        await using var reader = events.GetAsyncEnumerator();
        Assert.True(await reader.MoveNextAsync());
    }

    private sealed record Call(string Name, Kind Kind, Func<App, Task> Run);

    private sealed class App
    {
        private readonly IActorRef gateway;

        public App(SimulatedCluster cluster, string name)
        {
            Paxos = name is "app" ? cluster.StartApp(more: Settings) : cluster[name];
            System = cluster.System(name);
            gateway = System.ActorOf(PaxosGateway.Props(Paxos));
        }

        public IPaxos Paxos { get; }

        public ActorSystem System { get; }

        public IRegisterStore Store => Paxos.Registers;

        public IStateMachineClient<int, int> Sum => Paxos.StateMachine<int, int>("sum");

        /// <summary>Gives each round of calls its own names.</summary>
        public int Round { get; private set; }

        public List<(Call, Task)> Begin(bool withGateway = true)
        {
            Round++;
            var chosen = Calls.Where(call => withGateway || !call.Name.StartsWith("gateway", StringComparison.Ordinal));
            return [.. chosen.Select(call => (call, RunAsync(call)))];
        }

        public Task AskAsync(Func<IActorRef, GatewayRequest> request)
        {
            var answered = new TaskCompletionSource();
            var asker = System.ActorOf(Props.Create(() => new Asker(answered)));
            gateway.Tell(request(asker), asker);
            return answered.Task;
        }

        private async Task RunAsync(Call call) => await call.Run(this);
    }

    private sealed class Asker(TaskCompletionSource answered) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (message is RequestFailed failed)
                answered.TrySetException(failed.Cause);
            else if (message is not Subscribed)
                answered.TrySetResult();
        }
    }

    private sealed class Sum : StateMachine<int, int>
    {
        public int Total { get; private set; }

        public override int Apply(int command, in Context context) => Total += command;

        public override int Query(int question) => Total;

        public override Action<Stream> Freeze()
        {
            var frozen = BitConverter.GetBytes(Total);
            return stream => stream.Write(frozen);
        }

        public override void Restore(Stream snapshot) => Total = new BinaryReader(snapshot).ReadInt32();
    }
}
