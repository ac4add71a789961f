using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;

namespace Paxos.Node.Tests.Processes;

[Collection(OneClusterAtATime.Name)]
[Trait("Tier", "ci")]
public sealed class ContestedDecisionsTests(ProcessCluster cluster) : IClassFixture<ProcessCluster>
{
    private const string Prefix = "contested/";
    private const string Late = "late";

    private static readonly HttpClient Http = new();

    [Fact]
    public async Task Each_contested_name_keeps_one_value_on_every_node_through_kills_and_member_changes()
    {
        await using var contests = new Contests(cluster);
        await contests.MoreAsync("a", "b", "c");

        await KillAsync(contests, "a");
        await contests.MoreAsync("b", "c");
        cluster.Start("a");
        await contests.MoreAsync("a", "b", "c");

        await JoinAsync("add", "d", voters: ["a", "b", "c", "d"]);
        await contests.MoreAsync("a", "b", "c", "d");

        await KillAsync(contests, "b");
        Directory.Delete(cluster.DataOf("b"), recursive: true);
        await contests.MoreAsync("a", "c", "d");
        await JoinAsync("replace", "b", voters: ["a", "b", "c", "d"]);
        await contests.MoreAsync("a", "b", "c", "d");

        string[] voters = ["b", "c", "d"];
        await ChangeAsync("remove", "a", voters);
        await cluster["a"].WaitForLineAsync("refused: This node");
        await contests.MoreAsync(voters);

        // Nodes b and d restart without c, so they can know the first names only from the copies on their disks.
        await KillAsync(contests, ["a", .. voters]);
        cluster.Join("b");
        cluster.Join("d");
        await contests.MoreAsync("b", "d");
        await contests.StopAsync();
        var chosen = await ChosenAsync(contests.Finished, "d");
        cluster.Start("c");
        await cluster.ReadyAsync(voters);

        Assert.True(chosen.Values.Select(Proposer).Where(id => id != Late).Distinct().Count() > 1, "One node won every contest.");
        var expected = chosen.OrderBy(pair => pair.Key, StringComparer.Ordinal).Select(pair => (pair.Key, pair.Value)).ToList();
        foreach (var id in voters)
        {
            // The list comes first, because a read could give the node a name that its list lacked.
            Assert.Equal(expected, await ListAsync(id));
            await Parallel.ForEachAsync(chosen, async (pair, _) =>
                Assert.Equal((id, pair.Value), (id, await TextAsync(() => cluster.ReadAsync(id, pair.Key)))));
        }
    }

    private static string Proposal(string id, string name) => $"{id} for {name}";

    private static string Proposer(string value) => value.Split(' ')[0];

    private static JsonElement Members(JsonElement status) => status.GetProperty("groups")[0].GetProperty("configuration");

    private static int Epoch(JsonElement status) => Members(status).GetProperty("epoch").GetInt32();

    private static async Task<string> TextAsync(Func<Task<(HttpStatusCode Code, string Text)>> ask)
    {
        var (code, text) = await ProcessCluster.AnsweredAsync(ask);
        Assert.True(code == HttpStatusCode.OK, $"{code}: {text}");
        return text;
    }

    // A late proposal wins if the cluster has lost a decision. It also settles the names for which no client got an answer.
    private async Task<IReadOnlyDictionary<string, string>> ChosenAsync(IEnumerable<Contest> contests, string id)
    {
        var chosen = new ConcurrentDictionary<string, string>();
        await Parallel.ForEachAsync(contests, async (contest, _) =>
        {
            var value = await TextAsync(() => cluster.DecideAsync(id, contest.Name, Proposal(Late, contest.Name)));
            Assert.Contains(value, Contests.Nodes.Append(Late).Select(proposer => Proposal(proposer, contest.Name)));
            Assert.All(contest.Answers, answer => Assert.Equal(answer.Value, value));
            chosen[contest.Name] = value;
        });
        return chosen;
    }

    private async Task KillAsync(Contests contests, params string[] ids)
    {
        await cluster.KillAsync(ids);
        await contests.WaitForAsync(1, contest => ids.All(contest.Unreachable.Contains), $"felt the kill of {string.Join(", ", ids)}");
    }

    private async Task JoinAsync(string action, string id, string[] voters)
    {
        cluster.Join(id);
        await cluster[id].WaitForLineAsync("joining: Waiting to be made a member");
        await ChangeAsync(action, id, voters);
        await cluster[id].WaitForLineAsync("Decisions: this node votes in epoch");
    }

    private async Task ChangeAsync(string action, string id, string[] voters)
    {
        var before = Epoch(await cluster.StatusAsync("c"));
        await ProcessCluster.ChangeMembersAsync(cluster.Endpoint("c"), action, id);
        foreach (var voter in voters)
        {
            JsonElement status = default;
            await Eventually.HoldsAsync(
                async () => (status = await cluster.StatusAsync(voter)).TryGetProperty("settled", out var settled) && settled.GetBoolean()
                    && Epoch(status) > before
                    && Members(status).GetProperty("voters").EnumerateArray()
                        .Select(member => member.GetProperty("id").GetString()).SequenceEqual(voters),
                () => $"'{action} {id}' did not settle on {voter}: {status}\n{cluster[voter].Printed}");
        }
    }

    private async Task<List<(string Name, string Value)>> ListAsync(string id)
    {
        var listed = new List<(string, string)>();
        for (var after = ""; after is not null;)
        {
            using var page = JsonDocument.Parse(await TextAsync(async () =>
            {
                using var response = await Http.GetAsync($"{cluster.Endpoint(id)}/v1/decisions?prefix={Prefix}&limit=50&after={after}");
                return (response.StatusCode, await response.Content.ReadAsStringAsync());
            }));
            foreach (var item in page.RootElement.GetProperty("items").EnumerateArray())
                listed.Add((item.GetProperty("name").GetString()!, item.GetProperty("value").GetString()!));
            after = page.RootElement.TryGetProperty("next", out var next) ? next.GetString() : null;
        }
        return listed;
    }

    /// <param name="Answers">The value that each node returned. The proposal of a failed call may be chosen too.</param>
    private sealed record Contest(int Number, string Name, ConcurrentDictionary<string, string> Answers, ConcurrentBag<string> Unreachable);

    /// <summary>Proposes each name on all nodes at once, with another value on each node.</summary>
    private sealed class Contests : IAsyncDisposable
    {
        public static readonly string[] Nodes = ["a", "b", "c", "d"];

        // The load follows the speed of the cluster. A fixed rate would overload a busy machine.
        private const int MaxUnanswered = 2;

        // A node that starts or joins can hold its calls. The contests then go on without that node.
        private const int MaxCallsOfNode = 4;

        private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromSeconds(1);

        private readonly ProcessCluster cluster;
        private readonly PeriodicTimer pace = new(TimeSpan.FromMilliseconds(80));
        private readonly Dictionary<string, SemaphoreSlim> calls = Nodes.ToDictionary(id => id, _ => new SemaphoreSlim(MaxCallsOfNode));
        private readonly Task running;
        private int started;

        public Contests(ProcessCluster cluster)
        {
            this.cluster = cluster;
            running = Task.Run(RunAsync);
        }

        public ConcurrentQueue<Contest> Finished { get; } = new();

        /// <summary>Waits for more contests that all these nodes answer. All proposals but one have lost in each of them.</summary>
        public Task MoreAsync(params string[] ids) =>
            WaitForAsync(10, contest => ids.All(contest.Answers.ContainsKey), $"were answered by {string.Join(", ", ids)}");

        /// <summary>Counts only the contests that start after the call.</summary>
        public Task WaitForAsync(int count, Func<Contest, bool> matches, string what)
        {
            var before = Volatile.Read(ref started);
            return Eventually.HoldsAsync(
                () => Task.FromResult(Finished.Count(contest => contest.Number > before && matches(contest)) >= count),
                () => $"Fewer than {count} of {started - before} contests {what}. {running.Exception}");
        }

        public Task StopAsync()
        {
            pace.Dispose();
            return running;
        }

        public async ValueTask DisposeAsync() => await StopAsync();

        private async Task RunAsync()
        {
            var open = new List<(Contest Contest, Task Calls)>();
            while (await pace.WaitForNextTickAsync())
            {
                open.RemoveAll(entry => entry.Calls.IsCompletedSuccessfully);
                if (open.Count(entry => entry.Contest.Answers.Count < 2) >= MaxUnanswered)
                    continue;
                var number = Interlocked.Increment(ref started);
                // New names fall between the old ones, so a copy in the order of the names cannot find them all at its end.
                var contest = new Contest(number, $"{Prefix}{number % 97}-{number}", new(), []);
                open.Add((contest, ContestAsync(contest)));
            }
            await Task.WhenAll(open.Select(entry => entry.Calls));
        }

        private async Task ContestAsync(Contest contest)
        {
            await Task.WhenAll(Nodes.Select((_, i) => ProposeAsync(contest, Nodes[(contest.Number + i) % Nodes.Length])));
            Finished.Enqueue(contest);
            // Otherwise the time in which all nodes are down would leave hundreds of names that no node has seen.
            if (contest.Answers.IsEmpty)
                await Task.Delay(PauseAfterFailure);
        }

        private async Task ProposeAsync(Contest contest, string id)
        {
            if (!await calls[id].WaitAsync(0))
                return;
            try
            {
                if (await cluster.DecideAsync(id, contest.Name, Proposal(id, contest.Name)) is (HttpStatusCode.OK, var value))
                    contest.Answers[id] = value;
            }
            catch (Exception e) when (e is HttpRequestException or SocketException or OperationCanceledException)
            {
                contest.Unreachable.Add(id);
            }
            finally
            {
                calls[id].Release();
            }
        }
    }
}
