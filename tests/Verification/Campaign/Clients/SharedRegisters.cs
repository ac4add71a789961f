using System.Text;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.Scenarios.Invariants;
using Paxos.TestKit.Histories;

namespace Paxos.Verification.Campaign;

/// <summary>Reads, writes and watches a few registers from all clients. Calls are linearizable, and a watch misses nothing between resets.</summary>
internal sealed class SharedRegisters(World world)
{
    private readonly SortedDictionary<string, List<RegisterOperation>> histories = new(StringComparer.Ordinal);
    private readonly Dictionary<string, ulong> lastVersions = [];
    private readonly List<Stretch> stretches = [];
    private int last;

    public async Task CallAsync(Client client)
    {
        var (key, registers) = (KeyOf(client), client.Paxos.Registers);
        var action = client.Random.Pick([RegisterAction.Get, RegisterAction.Get, RegisterAction.Put, RegisterAction.Put, RegisterAction.Put, RegisterAction.Delete]);
        var condition = action != RegisterAction.Get && client.Random.Chance(0.4) ? lastVersions.GetValueOrDefault(key) : (ulong?)null;
        var operation = new RegisterOperation(++last, key, action)
        {
            Client = client.Name,
            Value = action == RegisterAction.Put ? $"v{last}" : null,
            Condition = condition,
            InvokedUs = world.NextUs,
        };
        var history = histories.TryGetValue(key, out var known) ? known : histories[key] = [];
        history.Add(operation);
        if (action == RegisterAction.Get)
        {
            var (outcome, item) = await client.CallAsync(ct => registers.ReadAsync(key, ct: ct));
            if (outcome == Outcome.Answered)
                OnRead(operation, item);
            else
                history.Remove(operation);
            return;
        }

        var idempotencyKey = client.Random.Chance(0.3) ? $"register-{last}" : null;
        var (result, written) = await client.CallAsync(ct => action == RegisterAction.Put
            ? registers.WriteAsync(key, Encoding.UTF8.GetBytes(operation.Value!), new Condition(condition), idempotencyKey: idempotencyKey, ct: ct)
            : registers.DeleteAsync(key, new Condition(condition), idempotencyKey, ct));
        if (result == Outcome.Refused)
            history.Remove(operation);
        if (result != Outcome.Answered)
            return;
        (operation.ReturnedUs, operation.Happened, operation.Created, operation.Version) = (world.NextUs, written.Happened, written.Created, written.Version);
        lastVersions[key] = action == RegisterAction.Delete && written.Happened ? 0 : written.Version;
        world.Count(Rare.ConditionFailed, !written.Happened && condition is not null);
    }

    /// <summary>Watches one register for a while, and then once more from where that watch has ended.</summary>
    public async Task WatchAsync(Client client)
    {
        var key = KeyOf(client);
        var (era, stretch) = (world.Era, (Stretch?)null);
        for (var round = 0; round < 2 && era == world.Era && !world.IsEnding; round++)
        {
            using var enough = client.CancelAfter(1, 6);
            using var atTheEnd = world.Ending.Register(enough.Cancel);
            var isFirst = true;
            try
            {
                var after = WatchPosition.EndOf(stretch?.Through);
                await foreach (var change in client.Paxos.Registers.WatchAsync(key, isPrefix: false, after, ct: enough.Token))
                {
                    if (era != world.Era)
                        return;
                    var isReset = change.Kind == RegisterEventKind.Reset;
                    world.Count(Rare.WatchReset, isReset && !isFirst);
                    world.Count(Rare.WatchResumed, !isReset && isFirst);
                    (stretch, isFirst) = (Follow(client, key, stretch, change), false);
                    // A slow reader makes the buffer overflow.
                    await client.DelayAsync(0, client.Random.Chance(0.1) ? 2 : 0);
                }
            }
            catch (Exception e) when (e is OperationCanceledException or NotAppliedException or OutcomeUnknownException)
            {
                await client.DelayAsync(0.2, 1);
            }
        }
    }

    public async Task ReadAllAsync(PaxosExtension node)
    {
        foreach (var (key, history) in histories.Where(each => each.Key.StartsWith(Prefix, StringComparison.Ordinal)).ToList())
        {
            var operation = new RegisterOperation(++last, key, RegisterAction.Get) { Client = node.Settings.Node.ToString(), InvokedUs = world.NextUs };
            OnRead(operation, await node.Registers.ReadAsync(key));
            history.Add(operation);
        }
    }

    public void Check()
    {
        foreach (var (key, history) in histories)
        {
            // A search that gives up fails too, because a broken history is the most likely reason.
            var problem = Linearization.Problem(history);
            world.Require(problem is null, LogInvariant.Linearizable, () => $"For the register {key}, {problem}");
        }

        foreach (var stretch in stretches)
        {
            var changes = histories.GetValueOrDefault(stretch.Key, [])
                .Where(change => change.Happened && change.Version > stretch.After && change.Version <= stretch.Through);
            foreach (var change in changes)
            {
                world.Require(
                    stretch.Seen.TryGetValue(change.Version, out var seen) && seen == change.Value,
                    LogInvariant.ExactlyOnce,
                    () => $"A watch at {stretch.Client} went from revision {stretch.After} to {stretch.Through}, but did not show {change}.");
            }
        }
    }

    private string Prefix => $"shared/{world.Era}/";

    // The keys change every ten seconds, so that their histories stay short enough for the search.
    private string KeyOf(Client client) => $"{Prefix}{(int)world.Now.TotalSeconds / 10}/{client.Random.Next(2)}";

    private void OnRead(RegisterOperation read, RegisterItem? item)
    {
        (read.ReturnedUs, read.Read, read.Version) = (world.NextUs, item is null ? null : Encoding.UTF8.GetString(item.Value.Span), item?.Version ?? 0);
        lastVersions[read.Key] = read.Version;
    }

    private Stretch Follow(Client client, string key, Stretch? stretch, RegisterEvent change)
    {
        var isChange = change.Kind is RegisterEventKind.Put or RegisterEventKind.Delete;
        world.Require(
            stretch is null || change.Revision >= stretch.Through + (isChange ? 1UL : 0) || change.Kind == RegisterEventKind.Reset,
            LogInvariant.NeverBackInTime,
            () => $"A watch of {key} at {client.Name} got a {change.Kind} of revision {change.Revision} after revision {stretch!.Through}.");
        if (stretch is null || change.Kind == RegisterEventKind.Reset)
            stretches.Add(stretch = new Stretch(client.Name, key, change.Revision));
        if (isChange)
            stretch.Seen[change.Version] = change.Value is { } value ? Encoding.UTF8.GetString(value.Span) : null;
        stretch.Through = change.Revision;
        return stretch;
    }

    /// <summary>The part of a watch from one reset to the next.</summary>
    private sealed record Stretch(string Client, string Key, ulong After)
    {
        public ulong Through { get; set; }

        /// <summary>The value of each change by its version. Null: a deletion.</summary>
        public Dictionary<ulong, string?> Seen { get; } = [];
    }
}
