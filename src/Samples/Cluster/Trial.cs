using System.Diagnostics;
using System.Globalization;

namespace Paxos.Samples.Cluster;

/// <summary>
/// Splits the network or kills nodes, again and again, and checks each time that exactly the side with two voters goes on.
/// tests/External/Faults/leases.sh runs it.
/// </summary>
internal sealed class Trial : IDisposable
{
    public const string Kinds = "split, leader or crashes";

    // Only ends a round that hangs, so it is long enough for a busy machine.
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(5);

    private LocalNodes? nodes;

    /// <summary>Returns the exit code of the program. It is 0 if every round went as it must.</summary>
    public async Task<int> RunAsync(string kind, int rounds)
    {
        Print("round", "kind", "went on", "ended", "Paxos led by", "lease held by", "decided s", "counter s", "");
        var good = 0;
        for (var round = 1; round <= rounds; round++)
        {
            try
            {
                nodes ??= new LocalNodes(_ => { });
                await UntilAsync("all nodes are up", () => nodes.AreWhole);
                var last = nodes.Store.Last();
                await UntilAsync("the counter and the shards run", () => nodes.Store.HasCounted(last) && nodes.Store.HasSharded(last));
                var result = kind switch
                {
                    "split" => await SplitAsync(nodes, isLeaderCutOff: false, round),
                    "leader" => await SplitAsync(nodes, isLeaderCutOff: true, round),
                    _ => await CrashAsync(nodes, round),
                };
                Print([$"{round}", kind, .. result, "ok"]);
                good++;
                if (round < rounds)
                    nodes.Heal();
            }
            catch (RoundFailedException e)
            {
                Print($"{round}", kind, "", "", "", "", "", "", $"FAILED: {e.Message} The logs are in {nodes!.Folder}.");
                Check();
                nodes.Dispose();
                nodes = null;
            }
        }
        var isStoreGood = nodes is null || Check();
        Console.WriteLine($"{good} of {rounds} rounds are good.");
        return good == rounds && isStoreGood ? 0 : 1;
    }

    public void Dispose()
    {
        if (nodes is null)
            return;
        nodes.Dispose();
        Directory.Delete(nodes.Folder, recursive: true);
    }

    // Two nodes are on each side. Two of the three voters are on one of them, with or without the leader of Paxos.
    private static async Task<string[]> SplitAsync(LocalNodes nodes, bool isLeaderCutOff, int round)
    {
        var leader = nodes['a'].View.PaxosLeader[0];
        var followers = Ports.Voters.Replace($"{leader}", "", StringComparison.Ordinal);
        var alone = isLeaderCutOff ? leader : followers[round % 2];
        var survivors = Ports.Voters.Replace($"{alone}", "", StringComparison.Ordinal);
        var others = $"{alone}d";
        nodes.Split(survivors);
        var (cut, last) = (Stopwatch.GetTimestamp(), nodes.Store.Last());
        var noticed = new HashSet<char>();
        await UntilAsync($"{survivors} and {others} cannot reach each other", () =>
        {
            noticed.UnionWith(Ports.Nodes.Where(node => nodes[node].View.Unreachable == (survivors.Contains(node) ? others : survivors)));
            return noticed.Count == Ports.Nodes.Length;
        });
        return [survivors, others, $"{leader}", .. await DecideAsync(nodes, survivors, cut, last)];
    }

    // Kills two nodes. The second one has just got the lease, because the first one is unreachable.
    private static async Task<string[]> CrashAsync(LocalNodes nodes, int round)
    {
        var leader = nodes['a'].View.PaxosLeader[0];
        // If d is still there, it takes the lease.
        var first = round % 2 == 0 ? 'd' : Ports.Voters[round / 2 % Ports.Voters.Length];
        nodes.Kill(first);
        var left = "abcd".Replace($"{first}", "", StringComparison.Ordinal);
        await UntilAsync($"one of {left} has got the lease", () => left.Any(node => nodes[node].View.HoldsLease));
        var second = left.First(node => nodes[node].View.HoldsLease);
        nodes.Kill(second);
        var (cut, last) = (Stopwatch.GetTimestamp(), nodes.Store.Last());
        var survivors = left.Replace($"{second}", "", StringComparison.Ordinal);
        await UntilAsync($"{survivors} cannot reach {second}", () => survivors.All(node => nodes[node].View.Unreachable.Contains(second)));
        return [survivors, $"{first}{second}", $"{leader}", .. await DecideAsync(nodes, survivors, cut, last)];
    }

    private static async Task<string[]> DecideAsync(LocalNodes nodes, string survivors, long cut, long last)
    {
        var holders = new HashSet<char>();
        await UntilAsync($"{survivors} go on alone, and one of them has got the lease", () =>
        {
            holders.UnionWith(survivors.Where(node => nodes[node].View.HoldsLease));
            return survivors.All(node => IsAlone(nodes[node], survivors)) && holders.Count > 0;
        });
        var decided = Stopwatch.GetElapsedTime(cut);
        await UntilAsync($"only {survivors} run", () => string.Concat(nodes.Running.Select(node => node.Id).Order()) == survivors);
        await UntilAsync("the counter goes on", () => survivors.Any(node => nodes.Store.HasCounted(last, node)));
        return [string.Concat(holders), Seconds(decided), Seconds(Stopwatch.GetElapsedTime(cut))];
    }

    private static bool IsAlone(NodeProcess node, string survivors) => node.HasEnded
        ? throw new RoundFailedException($"Node {node.Id} has ended, but {survivors} must go on.")
        : node.View is { Unreachable: "" } view && view.Members == survivors;

    private bool Check()
    {
        var check = nodes!.Store.Check();
        Console.WriteLine(check);
        return check.IsGood;
    }

    private static async Task UntilAsync(string what, Func<bool> isSo)
    {
        var started = Stopwatch.GetTimestamp();
        while (!isSo())
        {
            if (Stopwatch.GetElapsedTime(started) > Bound)
                throw new RoundFailedException($"This did not happen within {Bound.TotalMinutes} minutes: {what}.");
            await Task.Delay(50);
        }
    }

    private static string Seconds(TimeSpan time) => time.TotalSeconds.ToString("0.0", CultureInfo.InvariantCulture);

    private static void Print(params string[] cells) =>
        Console.WriteLine(string.Concat(cells.Select((cell, i) => i is 0 or 1 ? $"{cell,-9}" : $"{cell,-14}")).TrimEnd());

    private sealed class RoundFailedException(string message) : Exception(message);
}
