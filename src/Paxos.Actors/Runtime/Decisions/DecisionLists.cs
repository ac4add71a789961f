using System.Runtime.CompilerServices;
using Akka.Actor;
using Paxos.Actors.Decisions;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.SingleDecree;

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
        if (Math.Max(members.Board.Rules, members.State.InForce?.Configuration.FirstRules ?? 0) < LogRules.VotersListNames)
            throw new NotAppliedException(NotAppliedReason.Forming, "A list of decisions needs a leader that has heard all members, each with a version that supports this.");

        var since = time.GetTimestamp();
        var names = await FindAsync(range, ct).ConfigureAwait(false);
        return await DecisionPage.ReadAsync(names, range.Limit, name => ReadAsync(name, ct), () => time.GetElapsedTime(since) < timeout / 2)
            .ConfigureAwait(false);
    }

    /// <summary>Returns every decision that was made before the call, in the order of the names.</summary>
    public async IAsyncEnumerable<Decision.Decided> AllAsync([EnumeratorCancellation] CancellationToken ct)
    {
        var collect = new CollectNames(new(TaskCreationOptions.RunContinuationsAsynchronously));
        var collected = await AskAsync(collect, collect.Done.Task, Timeout.InfiniteTimeSpan, ct).ConfigureAwait(false);
        for (var after = ""; after is not null;)
        {
            var names = collected?.Keys.Order(StringComparer.Ordinal).ToList()
                ?? await FindAsync(new NameRange("", after, NameRange.MaxLimit), ct).ConfigureAwait(false);
            foreach (var chunk in names.Chunk(DecisionPage.ReadsAtOnce))
            {
                var reads = chunk.Select(name => ReadAsync(name, ct, collected?[name]));
                foreach (var (name, value) in chunk.Zip(await Task.WhenAll(reads).ConfigureAwait(false)))
                {
                    if (value is not null)
                        yield return new Decision.Decided(name, value);
                }
            }
            after = collected is null && names.Count > NameRange.MaxLimit ? names[^1] : null;
        }
    }

    private Task<string?> ReadAsync(string name, CancellationToken ct, Value? known = null) =>
        (known ?? node.Board.Decisions.Known?.TryFind(name)) is { } value ? Task.FromResult<string?>(value.ToString()) : read(name, ct);

    private Task<IReadOnlyList<string>> FindAsync(NameRange range, CancellationToken ct)
    {
        var find = new FindNames(range, new(TaskCreationOptions.RunContinuationsAsynchronously));
        return AskAsync(find, find.Done.Task, node.Settings.OperationTimeout * 2, ct);
    }

    private async Task<T> AskAsync<T>(object question, Task<T> answer, TimeSpan limit, CancellationToken ct)
    {
        NodeEnd.ThrowIfEnded(node.Board.Ended);
        endpoint.Tell(question, ActorRefs.NoSender);
        return await node.Board.IsAnsweredAsync(answer, limit, ct).ConfigureAwait(false)
            ? await answer.ConfigureAwait(false)
            : throw NodeEnd.Unanswered();
    }
}
