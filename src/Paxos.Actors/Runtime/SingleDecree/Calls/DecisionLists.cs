using System.Runtime.CompilerServices;
using Akka.Actor;
using Paxos.Actors.Decisions;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.SingleDecree;

/// <param name="Items">Begins to read the decisions when it is enumerated.</param>
/// <param name="Retired">Returns the ranges, after the items were read. They cover each name that the items have left out.</param>
internal sealed record AllDecisions(IAsyncEnumerable<Decision.Decided> Items, Func<RetiredRanges> Retired);

/// <summary>
/// Lists decisions for a caller outside the actors. It asks the voters for the names. A value that this node lacks needs a read round.
/// </summary>
internal sealed class DecisionLists(NodeContext node, IActorRef endpoint, Func<string, CancellationToken, Task<string?>> read)
{
    public async Task<DecisionPage> ListAsync(NameRange range, CancellationToken ct)
    {
        if (range.Problem is { } problem)
            throw new ArgumentException(problem);
        if (node.Board.Refusal is var (reason, message))
            throw new NotAppliedException(reason, message);
        var (members, time, timeout) = (node.Board.Logs.Membership, node.Platform.Time, node.Settings.OperationTimeout);
        if (Math.Max(members.Board.Rules, members.State.InForce?.Configuration.FirstRules ?? 0) < LogRules.Oldest)
            throw new NotAppliedException(NotAppliedReason.Forming, "Listing decisions is not enabled yet. "
                + "It is enabled once the leader has confirmed that every member runs a version that supports it.");

        var since = time.GetTimestamp();
        var met = new MetRanges();
        var names = await FindAsync(range, met, ct).ConfigureAwait(false);
        return await DecisionPage.ReadAsync(names, range.Limit, name => ReadAsync(name, met, ct), HasTime).ConfigureAwait(false);

        bool HasTime() => time.GetElapsedTime(since) < timeout / 2;
    }

    /// <summary>Returns every decision that was made before the call, in the order of the names, or a range that covers it.</summary>
    public AllDecisions All(CancellationToken ct)
    {
        var met = new MetRanges();
        return new AllDecisions(AllAsync(met, ct), () => met.All);
    }

    private async IAsyncEnumerable<Decision.Decided> AllAsync(MetRanges met, [EnumeratorCancellation] CancellationToken ct)
    {
        // First, because a backup that has begun to stream cannot report why it fails.
        foreach (var lost in node.Board.Decisions.Known?.Holes ?? [])
            await ReadAsync(lost, met, ct).ConfigureAwait(false);
        var collect = new CollectNames(new(TaskCreationOptions.RunContinuationsAsynchronously));
        var collected = await AskAsync(collect, collect.Done.Task, Timeout.InfiniteTimeSpan, ct).ConfigureAwait(false);
        for (var after = ""; after is not null;)
        {
            var names = collected?.Keys.Order(StringComparer.Ordinal).ToList()
                ?? await FindAsync(new NameRange("", after, NameRange.MaxLimit), met, ct).ConfigureAwait(false);
            foreach (var chunk in names.Chunk(DecisionPage.ReadsAtOnce))
            {
                var reads = chunk.Select(name => ReadAsync(name, met, ct, collected?[name]));
                foreach (var (name, value) in chunk.Zip(await Task.WhenAll(reads).ConfigureAwait(false)))
                {
                    if (value is not null)
                        yield return new Decision.Decided(name, value);
                }
            }
            after = collected is null && names.Count > NameRange.MaxLimit ? names[^1] : null;
        }
    }

    private async Task<string?> ReadAsync(string name, MetRanges met, CancellationToken ct, Value? known = null)
    {
        if (met.All.Covers(name))
            return null;
        try
        {
            return (known ?? node.Board.Decisions.Known?.TryFind(name))?.ToString() ?? await read(name, ct).ConfigureAwait(false);
        }
        catch (DecisionRetiredException e) when (e.Range is { } range)
        {
            met.Add(RetiredRanges.Of(range));
            return null;
        }
    }

    private async Task<IReadOnlyList<string>> FindAsync(NameRange range, MetRanges met, CancellationToken ct)
    {
        var find = new FindNames(range, new(TaskCreationOptions.RunContinuationsAsynchronously));
        var found = await AskAsync(find, find.Done.Task, node.Settings.OperationTimeout * 2, ct).ConfigureAwait(false);
        met.Add(found.Retired);
        return found.Names;
    }

    private async Task<T> AskAsync<T>(object question, Task<T> answer, TimeSpan limit, CancellationToken ct)
    {
        NodeEnd.ThrowIfEnded(node.Board.Ended);
        endpoint.Tell(question, ActorRefs.NoSender);
        return await node.Board.IsAnsweredAsync(answer, limit, ct).ConfigureAwait(false)
            ? await answer.ConfigureAwait(false)
            : throw NodeEnd.NoAnswer(changes: false, node.Board.Ended);
    }

    /// <summary>The ranges that one list has met. Its reads run in parallel.</summary>
    private sealed class MetRanges
    {
        private readonly Lock gate = new();
        private RetiredRanges all;

        public RetiredRanges All
        {
            get
            {
                lock (gate)
                    return all;
            }
        }

        public void Add(RetiredRanges ranges)
        {
            lock (gate)
                all = all.With(ranges);
        }
    }
}
