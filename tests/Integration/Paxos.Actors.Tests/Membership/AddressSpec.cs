using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Paxos.Actors.Exceptions;

namespace Paxos.Actors.Tests;

/// <summary>Nodes are found by id and incarnation. Their addresses only say where to look.</summary>
[Trait("Tier", "ci")]
public sealed class AddressSpec : IAsyncLifetime, IDisposable
{
    private readonly TemporaryDirectory directory = new();
    private readonly ConcurrentBag<LogEvent> logged = [];
    private readonly Dictionary<string, ActorSystem> systems = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Task.WhenAll(systems.Values.Select(system => system.Terminate()));
    }

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task Nodes_and_apps_that_spell_an_address_in_another_way_find_each_other()
    {
        var ports = FreePorts.Take(2);
        var a = Start("a", $"a=localhost:{ports[0]}", At("b", ports[1]));
        var b = Start("b", At("a", ports[0]), At("b", ports[1]));
        await ReadyAsync(a, b);

        Assert.Equal(
            [$"localhost:{ports[0]}", $"127.0.0.1:{ports[1]}"], b.Status.Groups[0].Voters.Select(voter => voter.Address));
        var app = System("app", "app", $$"""
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
            paxos.client.contacts = ["localhost:{{ports[1]}}"]
            """);
        Assert.Equal("blue", await PaxosClient.For(app).DecideAsync("color", "blue"));
        Assert.DoesNotContain(logged, entry => $"{entry}".Contains("non-local recipient", StringComparison.Ordinal));

        await StopAsync("a");
        await ReadyAsync(Start("a", At("a", ports[0]), $"b=localhost:{ports[1]}"), b);
    }

    [Ipv6Fact]
    public async Task Nodes_that_spell_an_IPv6_address_in_another_way_find_each_other()
    {
        var ports = FreePorts.Take(2);
        await ReadyAsync(
            Start("a", $"a=[0:0:0:0:0:0:0:1]:{ports[0]}", $"b=[0:0:0:0:0:0:0:1]:{ports[1]}"),
            Start("b", $"a=[::1]:{ports[0]}", $"b=[::1]:{ports[1]}"));
    }

    [Fact]
    public async Task Nodes_that_moved_find_each_other_after_a_power_failure_without_the_node_that_saw_them_move()
    {
        var ports = FreePorts.Take(5);
        string[] first = [At("a", ports[0]), At("b", ports[1]), At("c", ports[2])];
        await ReadyAsync(Start("a", first), Start("b", first), Start("c", first));
        // Each machine knows its own new address, and the old ones of the others.
        string[] ofB = [first[0], At("b", ports[3]), first[2]];
        string[] ofC = [first[0], first[1], At("c", ports[4])];
        await StopAsync("b");
        var b = Start("b", ofB);
        await ReadyAsync(b);
        await StopAsync("c");
        var c = Start("c", ofC);
        await Eventually.HoldsAsync(() => Knows(b, "c", ports[4]) && Knows(c, "b", ports[3]), () => Describe(b, c));

        await StopAsync("a", "b", "c");
        await ReadyAsync(Start("b", ofB), Start("c", ofC));
    }

    [Fact]
    public async Task Nodes_that_moved_while_both_were_down_are_brought_together_by_the_third()
    {
        var ports = FreePorts.Take(5);
        string[] first = [At("a", ports[0]), At("b", ports[1]), At("c", ports[2])];
        var a = Start("a", first);
        await ReadyAsync(a, Start("b", first), Start("c", first));
        await StopAsync("b", "c");
        var b = Start("b", first[0], At("b", ports[3]), first[2]);
        var c = Start("c", first[0], first[1], At("c", ports[4]));
        await Eventually.HoldsAsync(() => Knows(b, "c", ports[4]) && Knows(c, "b", ports[3]), () => Describe(b, c));
        await StopAsync("a");
        await ReadyAsync(b, c);
    }

    [Fact]
    public async Task A_member_whose_place_a_copy_has_taken_is_replaced_without_a_loss()
    {
        var ports = FreePorts.Take(5);
        string[] first = [At("a", ports[0]), At("b", ports[1]), At("c", ports[2])];
        var (a, b, real) = (Start("a", first), Start("b", first), Start("c", first));
        await ReadyAsync(a, b, real);
        await Eventually.SucceedsAsync(() => real.Register<string>("lamp").WriteAsync("on"));
        await CloseAsync(real);
        Directory.Move(directory["c"], directory["real"]);
        Folders.Copy(directory["real"], directory["c"]);
        var copy = Start("c", first[0], first[1], At("c", ports[3]));
        await Eventually.HoldsAsync(() => Knows(a, "c", ports[3]) && copy.Status.IsReady, () => Describe(a, copy));
        await Eventually.SucceedsAsync(() => copy.DecideAsync("color", "rehearsed"));

        await CloseAsync(copy);
        Directory.Move(directory["c"], directory["copy"]);
        var next = StartWith(Simulated.Joins, "c", [first[0], first[1], At("c", ports[4])]);
        await ChangeAsync(() => a.Members.ReplaceAsync("c"), a, next);
        await Eventually.HoldsAsync(() => Knows(a, "c", ports[4]) && next.Status.IsReady, () => Describe(a, next));

        Assert.Equal("on", (await Eventually.SucceedsAsync(() => next.Register<string>("lamp").ReadAsync()))?.Value);
        Assert.Equal("rehearsed", await Eventually.SucceedsAsync(() => next.DecideAsync("color", "red")));
    }

    [Fact]
    public async Task Without_its_mark_a_single_node_keeps_its_data_at_another_address_and_gets_a_member()
    {
        var ports = FreePorts.Take(4);
        var single = StartWith("paxos.single-node = on", "a", [At("a", ports[0])]);
        await ReadyAsync(single);
        await single.Register<string>("lamp").WriteAsync("on");
        await single.DecideAsync("color", "blue");
        await CloseAsync(single);
        var mark = Path.Combine(directory["a"], "single-node");
        var refused = Assert.Throws<PaxosConfigurationException>(() => Start("a", At("a", ports[1]), At("b", ports[3])));
        Assert.Contains($"with 'paxos members add', delete the file {mark}", refused.Message, StringComparison.Ordinal);
        await StopAsync("a");

        File.Delete(mark);
        string[] members = [At("a", ports[2]), At("b", ports[3])];
        var (a, b) = (Start("a", members), StartWith(Simulated.Joins, "b", members));
        await ChangeAsync(() => a.Members.AddAsync("b"), a, b);
        await ReadyAsync(a, b);

        Assert.Equal("on", (await Eventually.SucceedsAsync(() => b.Register<string>("lamp").ReadAsync()))?.Value);
        Assert.Equal("blue", await Eventually.SucceedsAsync(() => b.DecideAsync("color", "red")));
    }

    [Fact]
    public async Task A_node_that_other_machines_reach_needs_TLS_or_a_permission()
    {
        var ports = FreePorts.Take(2);
        string Settings(int port, string more = "") => $$"""
            akka.remote.dot-netty.tcp { hostname = "0.0.0.0", public-hostname = "127.0.0.1", port = {{port}} }
            paxos { node = a, bootstrap = on, data-dir = "{{HoconPath.Of(directory["a"])}}" }
            paxos.members.a.address = "127.0.0.1:{{port}}"
            {{more}}
            """;

        var refused = Assert.Throws<PaxosConfigurationException>(() => PaxosExtension.For(System("closed", "paxos", Settings(ports[0]))));
        Assert.Contains("could act as a node, and read and write everything", refused.Message);
        Assert.Contains("paxos.insecure = [\"nodes\"]", refused.Message);

        PaxosExtension.For(System("open", "paxos", Settings(ports[1], "paxos.insecure = [nodes]")));
        await Eventually.HoldsAsync(
            () => logged.Any(entry => entry is Warning && $"{entry.Message}".Contains("because paxos.insecure permits it", StringComparison.Ordinal)),
            () => string.Join('\n', logged));
    }

    private static bool Knows(PaxosExtension node, string other, int port) =>
        node.Status.Groups[0].Voters.Any(voter => voter.Id.ToString() == other && voter.Address == $"127.0.0.1:{port}");

    private static string At(string id, int port) => $"{id}=127.0.0.1:{port}";

    private Task StopAsync(params IEnumerable<string> ids) => Task.WhenAll(ids.Select(id => systems[id].Terminate()));

    private async Task CloseAsync(PaxosExtension node)
    {
        await StopAsync($"{node.Settings.Node}");
        await Eventually.HoldsAsync(() => node.HasClosedDirectory, () => "the directory stays open");
    }

    // A change is refused until the members have heard the new node.
    private Task ChangeAsync(Func<Task> change, params PaxosExtension[] nodes) =>
        Eventually.HoldsAsync(async () => await Record.ExceptionAsync(change) is null or OutcomeUnknownException, () => Describe(nodes));

    private Task ReadyAsync(params PaxosExtension[] nodes) => Eventually.HoldsAsync(() => nodes.All(node => node.Status.IsReady), () => Describe(nodes));

    private string Describe(params IEnumerable<PaxosExtension> nodes) => string.Join(
        '\n', [.. nodes.Select(node => $"{node.Settings.Node}: {node.Status.Missing}"), .. logged.OrderBy(entry => entry.Timestamp).Select(entry => $"{entry}")]);

    /// <param name="members">Each as <c>ID=HOST:PORT</c>.</param>
    private PaxosExtension Start(string id, params IEnumerable<string> members) => StartWith("paxos.bootstrap = on", id, members);

    private PaxosExtension StartWith(string mode, string id, IEnumerable<string> members)
    {
        var address = members.First(member => member.StartsWith($"{id}=", StringComparison.Ordinal))[(id.Length + 1)..];
        var colon = address.LastIndexOf(':');
        return PaxosExtension.For(System(id, "paxos", $$"""
            akka.remote.dot-netty.tcp { hostname = "{{address[..colon].Trim('[', ']')}}", port = {{address[(colon + 1)..]}} }
            paxos.node = {{id}}
            {{mode}}
            paxos.data-dir = "{{HoconPath.Of(directory[id])}}"
            {{string.Join('\n', members.Select(member => $"paxos.members.{member.Replace("=", ".address = \"", StringComparison.Ordinal)}\""))}}
            """));
    }

    private ActorSystem System(string id, string name, string settings)
    {
        var system = ActorSystem.Create(name, ConfigurationFactory.ParseString(settings)
            .WithFallback(ConfigurationFactory.ParseString("""
                akka { actor.provider = remote, loglevel = INFO, stdout-loglevel = OFF, loggers = [] }
                """))
            .WithFallback(PaxosExtension.RemotingConfig()));
        Listener.Begin(system, logged);
        return systems[id] = system;
    }
}
