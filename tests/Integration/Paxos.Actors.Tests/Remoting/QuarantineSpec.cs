using Akka.Actor;
using Akka.Configuration;
using Akka.Remote;
using Paxos.Actors.Exceptions;

namespace Paxos.Actors.Tests.Remoting;

/// <summary>Members a, b and c and the client x run on plain Akka.Remote. In a pair such as "ab", a quarantines b.</summary>
[Trait("Tier", "ci")]
public sealed class QuarantineSpec : IAsyncLifetime, IDisposable
{
    private const string All = "ab ba ac ca bc cb xa xb xc";
    private const string DotNetty =
        "akka.remote.dot-netty.tcp.transport-class = \"Akka.Remote.Transport.DotNetty.TcpTransport, Akka.Remote\"";

    private readonly TemporaryDirectory directory = new();
    private readonly int[] ports = FreePorts.Take(3);
    private readonly Dictionary<char, ExtendedActorSystem> systems = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Task.WhenAll(systems.Values.Select(system => system.Terminate()));

    public void Dispose() => directory.Dispose();

    [Theory]
    [InlineData(All, "")]
    [InlineData("ab bc ca ax bx cx", "")]
    [InlineData(All, DotNetty)]
    public async Task Paxos_goes_around_quarantines_and_the_app_does_not(string pairs, string settings)
    {
        await StartAllAsync(settings);

        await QuarantineAsync(pairs);

        foreach (var id in "abcx")
            await ServedAsync(id);
        await Assert.ThrowsAsync<ActorNotFoundException>(() => ResolveAsync('a', 'b'));
        Assert.All("abc", id => Assert.False(Node(id).WhenQuarantined.IsCompleted));

        await systems['b'].Terminate();
        Start('b', settings);
        await ServedAsync('b');
        await Eventually.HoldsAsync(() => QuarantinesOf('a') == 1, () => string.Join(' ', Node('a').Status.Notices));
    }

    [Fact]
    public async Task Without_the_bypass_errors_name_the_cause_and_the_apps_exit()
    {
        await StartAllAsync("paxos.quarantine.bypass = off", exiting: "cx");

        await QuarantineAsync(All);

        await Task.WhenAll("ax".SelectMany(id => (Task[])
        [
            NamesQuarantineAsync(PaxosOf(id).Registers.ReadAsync("k")),
            NamesQuarantineAsync(PaxosOf(id).Register<int>("k").WriteAsync(1)),
            NamesQuarantineAsync(PaxosOf(id).DecideAsync("color", "blue")),
        ]));
        await Task.WhenAll(systems['c'].WhenTerminated, systems['x'].WhenTerminated).WaitAsync(2 * Eventually.Bound);
        Assert.False(systems['a'].WhenTerminated.IsCompleted);
        Start('c', "");
        await ServedAsync('c');
    }

    [Fact]
    public async Task The_quarantine_of_a_dead_process_is_none()
    {
        await StartAllAsync("");
        var (address, uid) = (systems['b'].Provider.DefaultAddress, AddressUidExtension.Uid(systems['b']));
        await systems['b'].Terminate();

        ((IRemoteActorRefProvider)systems['a'].Provider).Quarantine(address, uid);

        await Eventually.HoldsAsync(() => Node('a').Status.Peers[0].Problem is not null, () => "b is not silent");
        Assert.Equal(0, QuarantinesOf('a'));
    }

    private static async Task NamesQuarantineAsync(Task call) =>
        Assert.Contains("has quarantined", (await Assert.ThrowsAnyAsync<PaxosException>(() => call)).Message, StringComparison.Ordinal);

    private PaxosExtension Node(char id) => PaxosExtension.For(systems[id]);

    private IPaxos PaxosOf(char id) => id == 'x' ? PaxosClient.For(systems[id]) : Node(id);

    private int QuarantinesOf(char id) => Node(id).Status.Notices.Count(notice => notice.Contains("quarantined", StringComparison.Ordinal));

    private Task<IActorRef> ResolveAsync(char from, char to) =>
        systems[from].ActorSelection($"{systems[to].Provider.DefaultAddress}/user/paxos").ResolveOne(TimeSpan.FromSeconds(1));

    private async Task ServedAsync(char id)
    {
        using var limit = new CancellationTokenSource(Eventually.Bound);
        while (await Record.ExceptionAsync(() => PaxosOf(id).Register<int>("k").WriteAsync(1)) is { } failure)
            Assert.True(failure is PaxosException && !limit.IsCancellationRequested, $"{id}: {failure}");
    }

    // Akka.Remote may keep an association that is just being set up, so the quarantines are repeated.
    private Task QuarantineAsync(string pairs) => Eventually.HoldsAsync(
        () =>
        {
            foreach (var (by, other) in pairs.Split(' ').Select(pair => (systems[pair[0]], systems[pair[1]])))
                ((IRemoteActorRefProvider)by.Provider).Quarantine(other.Provider.DefaultAddress, AddressUidExtension.Uid(other));
            return "abc".All(id => QuarantinesOf(id) == 2);
        },
        () => string.Join(' ', "abc".Select(QuarantinesOf)));

    private async Task StartAllAsync(string settings, string exiting = "")
    {
        foreach (var id in "abcx")
            Start(id, $"{settings}\npaxos.quarantine.exit = {(exiting.Contains(id) ? "on" : "off")}");
        foreach (var id in "abcx")
            await ServedAsync(id);
    }

    private void Start(char id, string more)
    {
        systems[id] = (ExtendedActorSystem)ActorSystem.Create("paxos", ConfigurationFactory.ParseString($$"""
            {{more}}
            akka.loglevel = OFF
            akka.stdout-loglevel = OFF
            akka.actor.provider = remote
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{ports.ElementAtOrDefault(id - 'a')}} }
            paxos { node = {{id}}, bootstrap = on, data-dir = "{{HoconPath.Of(directory[$"{id}"])}}" }
            paxos.client.contacts = ["127.0.0.1:{{ports[0]}}"]
            {{string.Join('\n', ports.Select((port, i) => $"paxos.members.{(char)('a' + i)}.address = \"127.0.0.1:{port}\""))}}
            """).WithFallback(PaxosExtension.RemotingConfig()));
        PaxosOf(id);
    }
}
