using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Registers;

namespace Paxos.Actors.Registers;

/// <summary>Sends each call to the group of its keys, or to all groups.</summary>
internal sealed class PartitionedCalls(IReadOnlyList<IRegisterCalls> groups, KeyLayout layout) : IRegisterCalls
{
    public SessionContext Context => groups[0].Context;

    public Task<Value> ApplyAsync(RegisterCommand command, string? idempotencyKey, CancellationToken ct, CallOptions options = default) =>
        layout.GroupOf(command) is { } only
            ? groups[only].ApplyAsync(command, idempotencyKey, ct, options)
            : CombineAsync(command, [.. groups.Select(group => group.ApplyAsync(command, idempotencyKey, ct, options))]);

    // All groups keep the same generation, because an app elsewhere does not know the group of a key.
    public async Task<ulong> RevokeAsync(ulong generation, CancellationToken ct) =>
        (await Task.WhenAll(groups.Select(group => group.RevokeAsync(generation, ct))).ConfigureAwait(false)).Min();

    public Task<RegisterAnswer> QueryAsync(RegisterQuery query, Consistency consistency, CancellationToken ct) =>
        query is not RegisterQuery.Range range ? groups[layout.GroupOf(((RegisterQuery.Get)query).Key)].QueryAsync(query, consistency, ct)
        : layout.GroupOfPrefix(range.Prefix) is { } only ? groups[only].QueryAsync(query, consistency, ct)
        : MergeAsync(range, consistency, ct);

    // One group after the other, so that the memory does not grow with their number.
    public async Task<IReadOnlyList<ListedSession>> ListSessionsAsync(ulong after, int limit, CancellationToken ct)
    {
        IReadOnlyList<ListedSession> merged = [];
        foreach (var group in groups)
        {
            var byId = merged.Concat(await group.ListSessionsAsync(after, limit, ct).ConfigureAwait(false))
                .GroupBy(part => part.Session.Id);
            merged = [.. byId.OrderBy(parts => parts.Key).Take(limit).Select(Merge)];
        }
        return merged;

        static ListedSession Merge(IEnumerable<ListedSession> parts) =>
            parts.First() with { Keys = [.. parts.SelectMany(part => part.Keys).Take(ListedSession.MaxKeys + 1)] };
    }

    public async Task<IReadOnlyList<ulong>> FindSessionsAsync(string user, Func<string, bool> matches, CancellationToken ct)
    {
        var found = await Task.WhenAll(groups.Select(group => group.FindSessionsAsync(user, matches, ct))).ConfigureAwait(false);
        return [.. found.SelectMany(ids => ids).Distinct()];
    }

    public WatchSource? SourceOf(string keyOrPrefix, bool isPrefix) => Watched(keyOrPrefix, isPrefix).SourceOf(keyOrPrefix, isPrefix);

    public IAsyncEnumerable<RegisterEvent> WatchAsync(
        string keyOrPrefix, bool isPrefix, ulong? after, WatchMode mode, CancellationToken ct) =>
        Watched(keyOrPrefix, isPrefix).WatchAsync(keyOrPrefix, isPrefix, after, mode, ct);

    private IRegisterCalls Watched(string keyOrPrefix, bool isPrefix) =>
        (isPrefix ? layout.GroupOfPrefix(keyOrPrefix) : layout.GroupOf(keyOrPrefix)) is { } only
            ? groups[only]
            : throw new ArgumentException(
                $"Keys are spread over {groups.Count} groups (paxos.registers.groups), and changes have no common order across groups, so this prefix "
                + $"can't be watched. Watch single keys, or a prefix within one group. {layout.Advice}");

    /// <summary>Returns one result for a command that all groups got.</summary>
    /// <remarks>Invariant: an error or a refusal says "not applied" only if no group has removed anything, or may still do so.</remarks>
    public static async Task<Value> CombineAsync(RegisterCommand command, IReadOnlyList<Task<Value>> parts)
    {
        var all = Task.WhenAll(parts);
        await ((Task)all).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (command.IsAttempt)
            return await (parts.FirstOrDefault(KnowsKey) ?? parts.FirstOrDefault(part => !part.IsCompletedSuccessfully) ?? parts[0])
                .ConfigureAwait(false);
        var results = parts.Where(part => part.IsCompletedSuccessfully).ToLookup(part => RegisterRefusal.In(part.Result) is null, part => part.Result);
        var (applied, refusals) = (results[true].ToList(), results[false].ToList());
        var removes = command is not (RegisterCommand.OpenSession or { IsRenewal: true });
        if (removes && all.Exception?.InnerExceptions is { } failures
            && (applied.Count > 0 || parts.Any(part => part.IsCanceled) || failures.Any(failure => failure is OutcomeUnknownException)))
        {
            var advice = failures.Any(failure => failure is KeyConflictException) ? "Repeat it with a new idempotency key" : "Repeat it";
            throw new OutcomeUnknownException(
                $"Only {applied.Count} of {parts.Count} groups have confirmed the command. {advice}. Another group reported: {failures[0].Message}");
        }
        // A client takes a revocation as proof that no group has applied any copy of its write.
        if (parts.FirstOrDefault(part => part.Exception?.InnerException is not (null or RevokedException)) is { } failed)
            await failed.ConfigureAwait(false);
        await all.ConfigureAwait(false);
        // A session lives only while all groups have it, but it can be closed while any group has it.
        return refusals.Count > 0 && (!removes || applied.Count == 0)
            ? refusals[0]
            : command is RegisterCommand.RenewSessions ? RenewalResult.Combine(applied.ConvertAll(RenewalResult.Decode)).Encode()
            : new CountResult(applied.Sum(result => CountResult.Decode(result).Count)).Encode();
    }

    private static bool KnowsKey(Task<Value> part) => part.Exception?.InnerException is KeyConflictException;

    private async Task<RegisterAnswer> MergeAsync(RegisterQuery.Range range, Consistency consistency, CancellationToken ct)
    {
        var pages = await Task.WhenAll(groups.Select(group => group.QueryAsync(range, consistency, ct))).ConfigureAwait(false);
        // A group may have more keys after its page. So the combined page must end where the first of these pages ends.
        var end = pages.Select(page => page.Next).OfType<string>().Min(RegisterKey.ByBytes);
        var rows = pages.SelectMany(page => page.Rows)
            .Where(row => end is null || RegisterKey.ByBytes.Compare(row.Key, end) <= 0)
            .OrderBy(row => row.Key, RegisterKey.ByBytes);
        // A watch that begins after the lowest revision misses no change of these keys.
        var answer = range.Cut(pages.Min(page => page.Revision), rows);
        return answer with { Next = answer.Next ?? end };
    }
}
