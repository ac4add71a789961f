using System.Text;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.TestKit.Tests.Watches;

/// <summary>Sends one command after the other to each group, and repeats it with its idempotency key until it has an answer.</summary>
internal sealed class Writers(SimulatedCluster cluster, int limit)
{
    public const string Machine = "herald";
    public const string Keys = "data/";
    public const string Topics = "news/";

    private static readonly TimeSpan Attempt = TimeSpan.FromSeconds(1);

    private readonly SortedDictionary<string, string> state = new(StringComparer.Ordinal);
    private readonly Random random = VirtualTime.Random;

    public static PaxosSetup Setup => PaxosSetup.Empty.WithMachine(Machine, () => new Herald());

    public ChangeLog Registers { get; } = new(limit);

    public ChangeLog Notifications { get; } = new(limit);

    public static string StateOf(IEnumerable<string> rows) => string.Join(' ', rows.Order(StringComparer.Ordinal));

    /// <summary>The last command of each group has one event, so a consumer that has reached its revision must have everything.</summary>
    public Task RunUntilAsync(Task end) => Task.WhenAll(RepeatAsync(WriteAsync, end), RepeatAsync(AnnounceAsync, end));

    private async Task RepeatAsync(Func<int, Task> send, Task end)
    {
        while (!end.IsCompleted)
        {
            await send(random.Next(1, 5));
            await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(random.Next(300)));
        }
        await send(1);
    }

    private async Task WriteAsync(int count)
    {
        var (number, prefix) = (Registers.Commands.Count, $"{Keys}{random.Next(3)}");
        var (doomed, key) = (state.Keys.Where(it => it.StartsWith(prefix, StringComparison.Ordinal)).ToList(), $"write-{number}");
        if (count == 4 && doomed.Count > 0 && Registers.Commands[^1].Revision is not null)
        {
            Add([.. doomed.Select(Delete)]);
            Assert.Equal(doomed.Count, await SendAsync((paxos, ct) => paxos.Registers.DeletePrefixAsync(prefix, key, ct)));
            return;
        }

        var keys = Enumerable.Range(0, 12).Select(it => $"{Keys}{it / 4}{it % 4}").OrderBy(_ => random.Next()).Take(count).ToList();
        var (value, deleted) = (Encoding.UTF8.GetBytes($"{number}"), keys.Skip(1).FirstOrDefault(state.ContainsKey));
        var command = Add([.. keys.Select(it => it == deleted ? Delete(it) : $"{it}={state[it] = $"{number}"}")]);
        var steps = keys.Select(it => it == deleted ? RegisterStep.Delete(it) : RegisterStep.Put(it, value));
        var transaction = new RegisterTransaction { Then = [.. steps, RegisterStep.Put("unwatched", value)] };
        command.Revision = count == 1
            ? (await SendAsync((paxos, ct) => paxos.Registers.WriteAsync(keys[0], value, idempotencyKey: key, ct: ct))).Version
            : (await SendAsync((paxos, ct) => paxos.Registers.TransactAsync(transaction, key, ct))).Revision;

        string Delete(string name) => state.Remove(name) ? $"{name}=" : throw new KeyNotFoundException(name);

        Command Add(IReadOnlyList<string> events)
        {
            Registers.Commands.Add(new Command(events, StateOf(state.Select(row => $"{row.Key}={row.Value}"))));
            return Registers.Commands[^1];
        }
    }

    private async Task AnnounceAsync(int count)
    {
        var number = Notifications.Commands.Count;
        // A plus tells the consumer that the command has more notifications.
        string[] news = [.. Enumerable.Range(1, count).Select(at => $"{Topics}{random.Next(2)}={number}.{at}{(at < count ? "+" : "")}")];
        var command = new Command(news);
        Notifications.Commands.Add(command);
        var index = await SendAsync(
            (paxos, ct) => paxos.StateMachine<string[], string>(Machine).ApplyAsync([.. news, "unwatched=0"], $"news-{number}", ct));
        command.Revision = ulong.Parse(index, provider: null);
    }

    private async Task<T> SendAsync<T>(Func<IPaxos, CancellationToken, Task<T>> call)
    {
        for (; ; await VirtualTime.DelayAsync(Attempt / 10))
        {
            if (cluster.Up is not { Count: > 0 } up)
                continue;
            using var patience = new CancellationTokenSource(Attempt, VirtualTime.Clock);
            try
            {
                return await call(cluster[up[random.Next(up.Count)]], patience.Token).WaitAsync(patience.Token);
            }
            catch (Exception e) when (e is NotAppliedException or OutcomeUnknownException or OperationCanceledException)
            {
                // The next attempt may go to another node.
            }
        }
    }

    private sealed class Herald() : StateMachine<int, string[], string>(0)
    {
        public override string Apply(string[] command, in Context context)
        {
            foreach (var parts in command.Select(news => news.Split('=')))
                Notify(parts[0], parts[1]);
            return $"{context.Index}";
        }
    }
}
