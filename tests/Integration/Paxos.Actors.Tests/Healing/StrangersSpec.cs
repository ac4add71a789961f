using Paxos.Actors.Monitoring;
using Paxos.Actors.Tests.Remoting;

namespace Paxos.Actors.Tests.Healing;

/// <summary>Empty nodes meet other processes, over real sockets.</summary>
[Trait("Tier", "ci")]
public sealed class StrangersSpec : IAsyncLifetime, IDisposable
{
    private readonly TemporaryDirectory directory = new();
    private readonly List<Party> parties = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Task.WhenAll(parties.Select(party => party.System.Terminate()));
    }

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task A_founder_waits_for_a_running_system_that_does_not_answer()
    {
        parties.Add(new Party());
        await SaysAsync(Start("a", parties[0]), $"running actor system at 127.0.0.1:{parties[0].Address.Port}");
    }

    [Fact]
    public async Task A_founder_waits_if_nothing_that_it_discovers_is_a_node()
    {
        using var mute = FreePorts.Listen();
        await SaysAsync(Start("a", Discovers([mute.Port])), "finds no node that answers");
    }

    [Fact]
    public async Task Two_founders_with_one_id_wait()
    {
        Start("a", Discovers([]));
        await SaysAsync(Start("a", parties[0]), "Two nodes have the id of founder a");
    }

    [Fact]
    public async Task An_empty_node_joins_neither_of_two_clusters()
    {
        await Task.WhenAll(Alone().ReadyAsync(), Alone().ReadyAsync()).WaitAsync(Eventually.Bound);
        await SaysAsync(Start("b", parties[0], parties[1]), "two different clusters");
    }

    [Fact]
    public async Task An_empty_node_stays_silent_while_a_member_answers_at_its_address()
    {
        await Alone().ReadyAsync().WaitAsync(Eventually.Bound);
        await SaysAsync(Start("a", $"{Discovers([])}\nakka.remote.dot-netty.tcp.public-port = {parties[0].Address.Port}"), "Another process answers at");
    }

    private static async Task SaysAsync(PaxosExtension node, string words)
    {
        await Eventually.HoldsAsync(() => node.Status.Missing?.Contains(words, StringComparison.Ordinal) == true, () => $"{node.Status.Missing}");
        Assert.Equal(NodeState.Forming, node.Status.State);
    }

    private static string Discovers(IEnumerable<int?> ports) =>
        $"akka.discovery.config.services.nodes.endpoints = [{string.Join(", ", ports.Select(port => $"\"localhost:{port}\""))}]";

    private PaxosExtension Alone() => Start("a", $"{Discovers([])}\npaxos.auto-join = off\npaxos.bootstrap = on");

    private PaxosExtension Start(string id, params Party[] others) => Start(id, Discovers(others.Select(other => other.Address.Port)));

    // Only the guards keep a node from founding, because it hardly waits. A pause of a busy machine must not look like a silent process.
    private PaxosExtension Start(string id, string more)
    {
        parties.Add(new Party($$"""
            paxos { node = {{id}}, auto-join = on, found-after = 1ms, silent-after = 60s, founders = [a] }
            paxos.discovery { method = config, service-name = nodes }
            paxos.journal-plugin = "paxos.sqlite-journal"
            paxos.data-dir = {{Paxos.Actors.Storage.PluginSection.Quoted(directory[$"{parties.Count}"])}}
            {{more}}
            """));
        return PaxosExtension.For(parties[^1].System);
    }
}
