using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Akka.Actor;
using Akka.Configuration;
using Paxos.Actors;
using Paxos.Actors.Clients;
using Paxos.Actors.Registers;
using Paxos.Ports;

namespace Examples;

/// <summary>Runs the examples that are not specs themselves, with the README's settings on the loopback address.</summary>
public sealed class ReadmeSpec
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(120);

    private readonly int[] ports = FreePorts.Take(4);
    private readonly string data = Path.GetFullPath($"data-{Guid.NewGuid()}").Replace('\\', '/');

    [Fact]
    public async Task A_member_decides_writes_and_watches_and_a_client_writes()
    {
        var console = new PrintedChanges();
        Console.SetOut(console);
        using var b = ActorSystem.Create("orders", WithRemoting(Settings("b")));
        using var c = ActorSystem.Create("orders", WithRemoting(Settings("c")));
        var paxos = PaxosExtension.For(b);
        PaxosExtension.For(c);
        await File.WriteAllTextAsync("orders.conf", Settings("a"));

        // The example watches until the process exits, so it ends only if it fails.
        var example = DecisionsExample.RunAsync();
        var change = console.Changes.Reader.ReadAsync().AsTask();
        await await Task.WhenAny(example, change).WaitAsync(Bound);
        Assert.Equal("off", (await change).Value?.Value);
        await paxos.ReadyAsync().WaitAsync(Bound);
        Assert.Equal("blue", await paxos.ReadDecisionAsync("t-shirt/color"));

        using var outside = ActorSystem.Create("shop", WithRemoting($$"""
            akka.actor.provider = remote
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{ports[3]}} }
            paxos.client { contacts = ["127.0.0.1:{{ports[0]}}", "127.0.0.1:{{ports[1]}}"], system = "orders", operation-timeout = 60s }
            """));
        await ClientExample.RunAsync(outside, default);
        Assert.Equal("blue", (await PaxosClient.For(outside).Register<string>("t-shirt/color").ReadAsync())?.Value);
    }

    [Fact]
    public async Task The_state_machine_applies_and_answers()
    {
        var alone = Settings("a").Split('\n').Where(line => !line.Contains("b.address") && !line.Contains("c.address"));
        var config = WithRemoting(string.Join('\n', alone));
        // The example takes two from the stock, so an earlier run of the node fills it.
        var earlier = ActorSystem.Create("orders", BootstrapSetup.Create().WithConfig(config).And(PaxosSetup.Empty.WithMachine("stock", () => new Stock())));
        await PaxosExtension.For(earlier).ReadyAsync().WaitAsync(Bound);
        await PaxosExtension.For(earlier).StateMachine<Move, int>("stock").ApplyAsync(new Move("tea", 5));
        await earlier.Terminate();

        var (system, left, tea) = await MachineExample.RunAsync(config, default).WaitAsync(Bound);
        Assert.Equal((3, 3), (left, tea));
        await Assert.ThrowsAsync<CommandFailedException>(
            () => PaxosExtension.For(system).StateMachine<Move, int>("stock").ApplyAsync(new Move("tea", -4)));
        await system.Terminate();
    }

    [Fact]
    public async Task The_fault_happens_and_the_leader_crashes() => Assert.Equal(2, await FaultsExample.RunAsync());

    [Fact]
    public async Task A_cluster_starts_with_settings_and_a_setup() => Assert.Equal(3, await StartExample.RunAsync(PaxosSetup.Empty));

    private static Config WithRemoting(string settings) => ConfigurationFactory.ParseString(settings).WithFallback(PaxosExtension.RemotingConfig());

    private string Settings(string node, [CallerFilePath] string source = "") =>
        File.ReadAllText(Path.Combine(Path.GetDirectoryName(source)!, "readme.conf"))
            .Replace("10.0.0.1:4053", $"127.0.0.1:{ports[0]}")
            .Replace("10.0.0.2:4053", $"127.0.0.1:{ports[1]}")
            .Replace("10.0.0.3:4053", $"127.0.0.1:{ports[2]}")
            .Replace("\"10.0.0.1\", port = 4053", $"\"127.0.0.1\", port = {ports[node[0] - 'a']}")
            .Replace("node = \"a\"", $"node = \"{node}\"")
            .Replace("/var/lib/orders/paxos", $"{data}/{node}")
        + "\npaxos.operation-timeout = 60s\n";

    private sealed class PrintedChanges : TextWriter
    {
        public Channel<Change<string>> Changes { get; } = Channel.CreateUnbounded<Change<string>>();

        public override System.Text.Encoding Encoding => System.Text.Encoding.UTF8;

        public override void WriteLine(object? value)
        {
            if (value is Change<string> change)
                Changes.Writer.TryWrite(change);
        }
    }
}
