using Paxos.Actors.Log;
using Paxos.Actors.Settings;
using Paxos.Actors.State;
using Paxos.Protocol;
using Paxos.Protocol.Registers;

namespace Paxos.Actors.Registers;

internal sealed class GroupCalls(LogGroup group, PaxosSettings settings) : IRegisterCalls
{
    private readonly LogCalls calls = new(group, settings);

    public SessionContext Context => calls.Sessions;

    public Task<Value> ApplyAsync(RegisterCommand command, string? idempotencyKey, CancellationToken ct, CallOptions options = default)
    {
        var (key, isUrgent) = command.Submission(idempotencyKey);
        options = options with { NeededRules = command.NeededRules };
        return isUrgent ? calls.ApplyUrgentAsync(command.Encode(), ct) : calls.ApplyAsync(command.Encode(), key, ct, options);
    }

    public Task<ulong> RevokeAsync(ulong generation, CancellationToken ct) => calls.RevokeAsync(generation, ct);

    public Task<RegisterAnswer> QueryAsync(RegisterQuery query, Consistency consistency, CancellationToken ct) =>
        calls.AskAsync(machine => ((RegisterMachine)machine).Answer(query, group.Board.Time?.NowMs), isLocal: consistency == Consistency.Local, ct);

    public Task<IReadOnlyList<ListedSession>> ListSessionsAsync(ulong after, int limit, CancellationToken ct) =>
        calls.AskAsync(machine => ((RegisterMachine)machine).ListSessions(after, limit), isLocal: false, ct);

    public Task<IReadOnlyList<ulong>> FindSessionsAsync(string user, Func<string, bool> matches, CancellationToken ct) =>
        calls.AskAsync(machine => ((RegisterMachine)machine).FindSessions(user, matches), isLocal: false, ct);

    public WatchSource? SourceOf(string keyOrPrefix, bool isPrefix) => group.Lineage is { } lineage
        ? WatchSource.OfRegisters(settings.Cluster, lineage, group.Group.ToString(), keyOrPrefix, isPrefix)
        : null;

    public IAsyncEnumerable<RegisterEvent> WatchAsync(
        string keyOrPrefix, bool isPrefix, ulong? after, WatchMode mode, CancellationToken ct) =>
        calls.WatchAsync(
            from => new RegisterWatcher(keyOrPrefix, isPrefix, from, settings.Log.WatchBuffer, settings.Buffers.Watches), after, mode, ct);
}
