using System.Collections.Concurrent;
using System.Text;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.Node.Tests.Http;
using Paxos.Node.Tests.Processes;

namespace Paxos.Node.Tests.Cli;

public sealed class WatchCommandTests : TwoServers, IDisposable
{
    private readonly ConcurrentQueue<string> told = [];
    private readonly ConcurrentQueue<string> moves = [];
    private readonly CancellationTokenSource stop = new();

    public override async Task DisposeAsync()
    {
        await stop.CancelAsync();
        await base.DisposeAsync();
    }

    public void Dispose() => stop.Dispose();

    [Fact]
    public async Task A_watch_whose_node_ends_goes_on_at_the_next_one_after_what_it_saw()
    {
        // Both nodes have the same log. The second one still has the later changes.
        await WriteAsync("a/1", First, Second);
        await WriteAsync("a/2", First, Second);
        var watching = WatchAsync("a/", from: 0);
        await ToldAsync("put 1 a/1", "put 2 a/2");
        await WriteAsync("a/3", Second);

        await Servers[0].DisposeAsync();

        await ToldAsync("put 1 a/1", "put 2 a/2", "put 3 a/3");
        Assert.Single(moves);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => watching);
    }

    [Fact]
    public async Task A_watch_begins_with_what_is_there_and_a_node_that_can_t_go_on_says_why()
    {
        await WriteAsync("color", First, Second);
        var watching = WatchAsync("color", from: null, isPrefix: false);
        await ToldAsync("reset 1 color");

        First.EndWatches(new NotAppliedException(NotAppliedReason.NoQuorum, "no leader for 10 s"));
        await Second.WatchedAsync();
        await Second.DeleteAsync("color");

        await ToldAsync("reset 1 color", "delete 2 color");
        Assert.Contains("no leader for 10 s", Assert.Single(moves));
        Assert.False(watching.IsCompleted);
    }

    [Fact]
    public async Task A_watch_of_a_prefix_begins_with_each_key_and_its_revision_and_goes_on_at_the_next_node()
    {
        await WriteAsync("a/1", First, Second);
        await WriteAsync("a/2", First, Second);
        _ = WatchAsync("a/", from: null);
        await ToldAsync("reset 2 a/1", "reset 2 a/2");

        First.EndWatches();
        await Second.WatchedAsync();
        await WriteAsync("a/3", Second);

        await ToldAsync("reset 2 a/1", "reset 2 a/2", "put 3 a/3");
    }

    [Fact]
    public async Task A_watch_that_has_begun_waits_until_a_node_serves_it_again()
    {
        await WriteAsync("a/1", First);
        var watching = WatchAsync("a/", from: 0);
        await ToldAsync("put 1 a/1");
        (First.Failure, Second.Failure) = (Refusal(), Refusal());
        First.EndWatches();
        await Eventually.HoldsAsync(() => Task.FromResult(!moves.IsEmpty), () => "the watch did not notice its end");

        First.Failure = null;
        await First.WatchedAsync();
        await WriteAsync("a/2", First);

        await ToldAsync("put 1 a/1", "put 2 a/2");
        Assert.False(watching.IsCompleted);
    }

    [Fact]
    public async Task A_watch_waits_at_its_start_if_the_nodes_answer_but_cannot_serve()
    {
        (First.Failure, Second.Failure) = (Refusal(), Refusal());
        _ = WatchAsync("color", from: null, isPrefix: false);
        await Eventually.HoldsAsync(() => Task.FromResult(!moves.IsEmpty), () => "the watch did not warn");

        Second.Failure = null;

        await ToldAsync("reset 0 color");
        Assert.Contains($"{Servers[1].Url}: no leader", Assert.Single(moves));
    }

    private static NotAppliedException Refusal() => new(NotAppliedReason.NoQuorum, "no leader");

    private Task<Outcome> WatchAsync(string what, ulong? from, bool isPrefix = true) => Task.Run(async () =>
    {
        using var node = new NodeClient();
        var streams = new WatchStreams(node, what, isPrefix, WatchPosition.EndOf(from), e => Add(told, $"{e.Event} {e.Revision} {e.Key}"));
        var client = new WatchClient(node, [.. Servers.Select(server => new Uri(server.Url))], streams, why => Add(moves, why));
        return await client.RunAsync(stop.Token);
    });

    private static Task Add(ConcurrentQueue<string> lines, string line)
    {
        lines.Enqueue(line);
        return Task.CompletedTask;
    }

    private Task ToldAsync(params string[] lines) =>
        Eventually.HoldsAsync(() => Task.FromResult(told.SequenceEqual(lines)), () => $"told: {string.Join(", ", told)}; moves: {string.Join(", ", moves)}");

    private static async Task WriteAsync(string key, params StandInRegisters[] nodes)
    {
        foreach (var node in nodes)
            await node.WriteAsync(key, Encoding.UTF8.GetBytes("x"));
    }
}
