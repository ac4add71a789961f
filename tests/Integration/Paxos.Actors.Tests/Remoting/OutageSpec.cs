using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote;
using Paxos.Actors.Exceptions;

namespace Paxos.Actors.Tests.Remoting;

[Trait("Tier", "ci")]
public sealed class OutageSpec : IAsyncLifetime, IDisposable
{
    private readonly TemporaryDirectory directory = new();
    private readonly int[] ports = FreePorts.Take(3);
    private readonly Dictionary<string, ActorSystem> systems = [];
    private readonly ConcurrentBag<LogEvent> logged = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Task.WhenAll(systems.Values.Select(system => system.Terminate()));
    }

    public void Dispose() => directory.Dispose();

    [Theory]
    [InlineData("")]
    [InlineData("akka.remote.dot-netty.tcp.transport-class = \"Akka.Remote.Transport.DotNetty.TcpTransport, Akka.Remote\"")]
    public async Task A_node_that_is_down_is_logged_when_it_goes_and_when_it_returns(string transport)
    {
        await StartAllAsync(transport);
        Listener.Begin(systems["a"], logged);
        await systems["c"].Terminate();
        await Eventually.HoldsAsync(() => SilenceOfC() > TimeSpan.FromSeconds(8), () => $"c was heard {SilenceOfC()} ago");
        await LoggedAsync("Node c is silent");
        await LoggedAsync($"It was tried at 127.0.0.1:{ports[2]}: ");
        // Akka.Remote logs a few events for each connection that ends, and must not log more for each attempt to connect.
        Assert.True(logged.Count < 30, Logged());

        logged.Clear();
        Start("c", transport);
        await LoggedAsync("Node c is heard again");
        Assert.True(logged.Count < 30, Logged());
    }

    [Fact]
    public async Task A_client_logs_once_that_it_reaches_no_member_and_then_that_one_answers()
    {
        var app = StartClient("paxos", "");
        for (var i = 0; i < 5; i++)
            await Assert.ThrowsAsync<NotAppliedException>(() => PaxosClient.For(app).DecideAsync("color", "blue"));
        await LoggedAsync("No member of the cluster answers");
        Assert.Single(logged, entry => $"{entry}".Contains("No member of the cluster answers", StringComparison.Ordinal));
        Assert.True(logged.Count < 10, Logged());

        foreach (var id in (string[])["a", "b", "c"])
            Start(id, "");
        await LoggedAsync("answers, and gets the calls");
    }

    [Fact]
    public async Task A_client_with_a_wrong_contact_does_not_fill_the_log_of_the_member_there()
    {
        await StartAllAsync();
        Listener.Begin(systems["a"], logged);
        // The name of the actor system is wrong, so the member logs each ping. 100 would be due.
        var app = StartClient("another", "paxos.client.ping-interval = 50ms");
        for (var i = 0; i < 5; i++)
            await Assert.ThrowsAsync<NotAppliedException>(() => PaxosClient.For(app).DecideAsync("color", "blue"));
        await LoggedAsync("non-local recipient");
        Assert.InRange(logged.Count(entry => $"{entry}".Contains("non-local recipient", StringComparison.Ordinal)), 1, 20);
    }

    [Fact]
    public async Task A_quarantined_node_does_not_fill_the_logs()
    {
        await StartAllAsync("paxos.quarantine.bypass = off");
        Listener.Begin(systems["a"], logged);
        Listener.Begin(systems["c"], logged);
        var remoting = (IRemoteActorRefProvider)((ExtendedActorSystem)systems["a"]).Provider;
        remoting.Quarantine(((ExtendedActorSystem)systems["c"]).Provider.DefaultAddress, AddressUidExtension.Uid(systems["c"]));
        await Eventually.HoldsAsync(() => SilenceOfC() > TimeSpan.FromSeconds(8), () => $"c was heard {SilenceOfC()} ago");
        Assert.True(logged.Count < 60, Logged());
    }

    private PaxosExtension Node(string id) => PaxosExtension.For(systems[id]);

    private TimeSpan? SilenceOfC() => Node("a").Status.Peers.Single(peer => peer.Id.ToString() == "c").HeardAgo;

    private string Logged() => string.Join('\n', logged.OrderBy(entry => entry.Timestamp));

    private Task LoggedAsync(string words) =>
        Eventually.HoldsAsync(() => logged.Any(entry => $"{entry}".Contains(words, StringComparison.Ordinal)), Logged);

    private async Task StartAllAsync(string more = "")
    {
        foreach (var id in (string[])["a", "b", "c"])
            Start(id, more);
        await Eventually.HoldsAsync(
            () => systems.Keys.All(id => Node(id).Status.IsReady && Node(id).Status.Peers.All(peer => peer.HeardAgo < TimeSpan.FromSeconds(1))),
            () => string.Join("; ", systems.Keys.Select(id => Node(id).Status)));
    }

    private void Start(string id, string more)
    {
        systems[id] = ActorSystem.Create("paxos", ConfigurationFactory.ParseString($$"""
            {{more}}
            akka.loggers = []
            akka.stdout-loglevel = OFF
            akka.actor.provider = remote
            akka.remote.dot-netty.tcp.hostname = "127.0.0.1"
            akka.remote.dot-netty.tcp.port = {{ports[id[0] - 'a']}}
            paxos.node = {{id}}
            paxos.bootstrap = on
            paxos.data-dir = "{{HoconPath.Of(directory[id])}}"
            {{string.Join('\n', ports.Select((port, i) => $"paxos.members.{(char)('a' + i)}.address = \"127.0.0.1:{port}\""))}}
            """).WithFallback(PaxosExtension.RemotingConfig()));
        PaxosExtension.For(systems[id]);
    }

    private ActorSystem StartClient(string systemOfMembers, string more)
    {
        var app = systems["app"] = ActorSystem.Create("app", ConfigurationFactory.ParseString($$"""
            {{more}}
            akka.loggers = []
            akka.stdout-loglevel = OFF
            akka.actor.provider = remote
            akka.remote.dot-netty.tcp.hostname = "127.0.0.1"
            akka.remote.dot-netty.tcp.port = 0
            paxos.client.contacts = [{{string.Join(", ", ports.Select(port => $"\"127.0.0.1:{port}\""))}}]
            paxos.client.system = {{systemOfMembers}}
            paxos.client.operation-timeout = 1s
            """).WithFallback(PaxosExtension.RemotingConfig()));
        if (systems.Count == 1)
            Listener.Begin(app, logged);
        return app;
    }
}
