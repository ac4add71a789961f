using System.Runtime.CompilerServices;
using Akka.Actor;
using Paxos.Actors.Decisions;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Protocol;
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
        var (time, timeout) = (node.Platform.Time, node.Settings.OperationTimeout);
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
        for (var after = ""; after is not null;)
        {
            var names = await FindAsync(new NameRange("", after, NameRange.MaxLimit), met, ct).ConfigureAwait(false);
            foreach (var chunk in names.Chunk(DecisionPage.ReadsAtOnce))
            {
                var reads = chunk.Select(name => ReadAsync(name, met, ct));
                foreach (var (name, value) in chunk.Zip(await Task.WhenAll(reads).ConfigureAwait(false)))
                {
                    if (value is not null)
                        yield return new Decision.Decided(name, value);
                }
            }
            after = names.Count > NameRange.MaxLimit ? names[^1] : null;
        }
    }

    private async Task<string?> ReadAsync(string name, MetRanges met, CancellationToken ct)
    {
        if (met.All.Covers(name))
            return null;
        try
        {
            return node.Board.Decisions.Known?.TryFind(name)?.ToString() ?? await read(name, ct).ConfigureAwait(false);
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
        NodeEnd.ThrowIfEnded(node.Board.Ended);
        endpoint.Tell(find, ActorRefs.NoSender);
        if (!await node.Board.IsAnsweredAsync(find.Done.Task, node.Settings.OperationTimeout * 2, ct).ConfigureAwait(false))
            throw NodeEnd.NoAnswer(changes: false, node.Board.Ended);
        var found = await find.Done.Task.ConfigureAwait(false);
        met.Add(found.Retired);
        return found.Names;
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
