using Akka.Actor;
using Akka.Event;
using Paxos.Actors;
using Paxos.Coordination.Messaging;
using Paxos.TestKit.Clusters;

namespace Paxos.Coordination.Tests;

/// <summary>A process with a gateway: a member that does not lead the registers, or a client.</summary>
internal sealed record GatewayApp(SimulatedCluster Cluster, string Process, IPaxos Paxos, IActorRef Gateway)
{
    /// <summary>The name of the lock, the election or the key.</summary>
    public const string Name = "job";

    public ActorSystem System => Cluster.System(Process);

    /// <summary>A member in another process.</summary>
    public IPaxos Other => Cluster[Cluster.Names.First(node => node != Process)];

    /// <param name="caller">"member" or "client".</param>
    public static Task RunAsync(string caller, Func<GatewayApp, Task> spec, string clientSettings = "") => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        await spec(await StartAsync(cluster, caller, clientSettings));
    });

    public static async Task<GatewayApp> StartAsync(SimulatedCluster cluster, string caller, string clientSettings = "")
    {
        var process = caller == "client" ? "app" : cluster.Names.Except([await cluster.LeaderAsync()]).First();
        IPaxos paxos = caller == "client" ? cluster.StartApp(process, clientSettings) : cluster[process];
        // The first write of a process opens its session.
        await paxos.Register<int>($"started/{process}").WriteAsync(1);
        return new GatewayApp(cluster, process, paxos, cluster.System(process).ActorOf(CoordinationGateway.Props(paxos)));
    }

    public static Task SleepAsync(double seconds) => VirtualTime.DelayAsync(TimeSpan.FromSeconds(seconds));

    /// <param name="kind">"lock", "election" or "key".</param>
    public static HoldRequest RequestOf(string kind, IActorRef holder, string name = Name) => kind switch
    {
        "lock" => new AcquireLock(name, holder),
        "election" => new Campaign(name, "me", holder),
        _ => new PutEphemeral<string>(name, "me", holder),
    };

    /// <summary>Starts an actor that calls <paramref name="start"/> in PreStart, and <paramref name="receive"/> for each message.</summary>
    public IActorRef Start(Action<IActorContext> start, Action<IActorContext, object> receive) =>
        System.ActorOf(Props.Create(() => new ScriptedActor(start, receive)));

    /// <summary>Completes as soon as another process gets the lock or the leadership, or sees that the key is gone.</summary>
    /// <returns>The grant of the other process. A key has none.</returns>
    public async Task<IHeldLock?> PassesOnAsync(string kind)
    {
        if (kind != "key")
            return kind == "lock" ? await Other.Lock(Name).AcquireAsync() : await Other.Election(Name).CampaignAsync("other");
        await Other.Register<string>(Name).WatchAsync().FirstAsync(change => change.Value is null);
        return null;
    }

    public List<string> Warnings(string text) =>
        [.. Cluster.LogOf(Process).OfType<Warning>().Select(line => $"{line.Message}").Where(line => line.Contains(text))];

    private sealed class ScriptedActor(Action<IActorContext> start, Action<IActorContext, object> receive) : UntypedActor
    {
        protected override void PreStart() => start(Context);

        protected override void OnReceive(object message) => receive(Context, message);
    }
}
