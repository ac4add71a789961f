using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Paxos.Coordination;
using Paxos.Node.Cli;
using Xunit.Abstractions;

namespace Paxos.Node.Tests.Processes;

/// <summary>
/// Python processes over HTTP and .NET clients compete for one lock, while nodes and holders are killed and paused, and an admin ends
/// holders. Each holder notes the moments at which it relies on the lock, by the monotonic clock that all processes of Linux share.
/// </summary>
[Collection(OneClusterAtATime.Name)]
[Trait("Tier", "nightly")]
public sealed class LockContestTests(ProcessCluster cluster, ITestOutputHelper output) : IClassFixture<ProcessCluster>
{
    private const int Rounds = 6;

    private static readonly string Script = Path.Combine(Repository.Root, "tests/System/Paxos.Node.Tests/Processes/lock_holder.py");
    private static readonly LockOptions Options = new() { Timeout = TimeSpan.FromSeconds(3) };

    private readonly ConcurrentQueue<Moment> inNet = new();
    private readonly List<RunningProgram> holders = [];

    private IEnumerable<Moment> Moments => holders.SelectMany(MomentsOf).Concat(inNet);

    [Fact]
    public async Task No_two_holders_overlap_and_the_tokens_only_grow()
    {
        var settings = $"paxos.insecure = [nodes]\npaxos.client.cluster = {(await cluster.StatusAsync("a")).GetProperty("cluster")}";
        await using var client = new ClientSystem(cluster.Ids.Select(cluster.Remoting), settings);
        using var stop = new CancellationTokenSource();
        Task[] contenders = [HoldAsync(client, stop.Token), HoldAsync(client, stop.Token)];
        holders.AddRange([NewHolder(), NewHolder()]);
        try
        {
            for (var round = 0; round < Rounds; round++)
                await RunFaultsAsync(cluster.Ids[round % cluster.Ids.Count]);
        }
        finally
        {
            await stop.CancelAsync();
            await Record.ExceptionAsync(() => Task.WhenAll(contenders));
            foreach (var holder in holders)
                await holder.DisposeAsync();
        }

        var moments = Moments.OrderBy(moment => moment.Ns).ToList();
        var turns = moments.GroupBy(moment => moment.Token).ToList();
        output.WriteLine($"{moments.Count} moments of {turns.Count} tokens, {inNet.DistinctBy(moment => moment.Token).Count()} in .NET");
        Assert.All(contenders, contender => Assert.True(contender.IsCanceled, $"{contender.Exception}"));
        Assert.NotEmpty(inNet);
        Assert.All(turns, turn => Assert.Single(turn.DistinctBy(moment => moment.Holder)));
        Assert.DoesNotContain(moments.Zip(moments.Skip(1)), pair => pair.Second.Token < pair.First.Token);
    }

    private static IEnumerable<Moment> MomentsOf(RunningProgram holder) =>
        from line in holder.Output.Split('\n')
        let words = line.Split(' ')
        where words.Length == 2
        select new Moment(holder, ulong.Parse(words[0], CultureInfo.InvariantCulture), long.Parse(words[1], CultureInfo.InvariantCulture));

    private static async Task SignalAsync(RunningProgram process, string signal)
    {
        await using var kill = new RunningProgram(["sh", "-c", $"kill -{signal} {process.Id}"]);
        await kill.SucceedAsync();
    }

    private RunningProgram NewHolder() => new(["python3", "-B", Script, .. cluster.Ids.Select(cluster.Endpoint)]);

    private async Task RunFaultsAsync(string node)
    {
        await cluster.KillAsync(node);
        await MoreHoldersAsync();
        cluster.Start(node);
        await cluster.ReadyAsync(node);

        var leader = await cluster.LeaderAsync();
        await SignalAsync(cluster[leader], "STOP");
        await MoreHoldersAsync();
        await SignalAsync(cluster[leader], "CONT");

        await SignalAsync(await AwaitHoldAsync(holders[0]), "STOP");
        await MoreHoldersAsync();
        await SignalAsync(holders[0], "CONT");

        await (await AwaitHoldAsync(holders[^1])).KillAsync();
        holders.Add(NewHolder());
        await MoreHoldersAsync();

        await Eventually.HoldsAsync(EndHolderAsync, () => "no holder was ended");
        await MoreHoldersAsync();
    }

    private async Task<bool> EndHolderAsync()
    {
        var token = Regex.Match(await ProcessCluster.RunAsync(cluster.Endpoints, "list", "locks"), @"token (\d+)").Groups[1].Value;
        return (await CommandLineRun.Of("end", "lock", "contest", token, "--endpoints", cluster.Endpoints)).ExitCode == ExitCode.Done;
    }

    private static async Task<RunningProgram> AwaitHoldAsync(RunningProgram holder)
    {
        var before = holder.Output.Length;
        await Eventually.HoldsAsync(() => Task.FromResult(holder.Output.Length > before), () => $"it never holds: {holder.Printed}");
        return holder;
    }

    private Task MoreHoldersAsync()
    {
        var goal = Moments.DistinctBy(moment => moment.Token).Count() + 3;
        return Eventually.HoldsAsync(
            () => Task.FromResult(Moments.DistinctBy(moment => moment.Token).Count() >= goal), () => "the lock does not move on");
    }

    private async Task HoldAsync(ClientSystem client, CancellationToken ct)
    {
        var holder = new object();
        for (var turn = 0; ; turn++)
        {
            await using var held = await client.Paxos.Lock("contest", Options).AcquireAsync(ct);
            for (var step = 0; step < (turn % 2 == 0 ? 3 : 60); step++)
            {
                // The time is read first, so that a pause of this process makes no moment later than its check.
                var now = Stopwatch.GetTimestamp();
                if (!held.IsHeld)
                    break;
                inNet.Enqueue(new Moment(holder, held.Token, now));
                // The pause is the work under the lock. No assertion depends on its length.
                await Task.Delay(TimeSpan.FromMilliseconds(20), ct);
            }
        }
    }

    private sealed record Moment(object Holder, ulong Token, long Ns);
}
