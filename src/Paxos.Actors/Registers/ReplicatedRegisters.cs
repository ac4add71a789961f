using System.Text;
using Paxos.Actors.Decisions;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Paxos.Actors.Platforms;
using Paxos.Protocol;
using Paxos.Protocol.Registers;

namespace Paxos.Actors.Registers;

/// <param name="authorize">Refuses a command, or returns the one to propose. Null: all are allowed.</param>
internal sealed class ReplicatedRegisters(IRegisterCalls calls, Func<RegisterCommand, RegisterCommand>? authorize = null) : IRegisterStore, IHasContext
{
    private const int MaxLimit = 1000;
    private const ulong MaxTtlMs = long.MaxValue / TimeSpan.TicksPerMillisecond;

    // JavaScript reads numbers up to this one exactly.
    private const ulong MaxSessionId = (1UL << 53) - 1;

    public SessionContext Context => calls.Context;

    public IRegisterCalls Calls => calls;

    public ValueWarnings? ValueWarnings { get; init; }

    public UpdateQueues? Updates { get; init; }

    /// <summary>Null for the store that serves the clients, because their calls do not belong to this node's app.</summary>
    public IAppObserver? Observer { get; init; }

    /// <summary>Renews the sessions of <see cref="OpenSessionAsync"/>.</summary>
    public SessionKeeper Keeper => LazyInitializer.EnsureInitialized(ref field, () => RegisterSession.NewKeeper(this));

    private CallOptions CallOptions { get; init; }

    /// <summary>Returns registers whose commands have these options.</summary>
    public ReplicatedRegisters With(CallOptions options) => options == CallOptions
        ? this
        : new(calls, authorize) { CallOptions = options, ValueWarnings = ValueWarnings, Updates = Updates, Observer = Observer };

    public async Task<RegisterItem?> ReadAsync(string key, Consistency consistency = Consistency.Linearizable, CancellationToken ct = default)
    {
        CheckKey(key);
        var answer = await QueryAsync(new RegisterQuery.Get(key), consistency, ct).ConfigureAwait(false);
        return answer.Rows.Count == 0 ? null : ToItem(answer.Rows[0]);
    }

    public Task<Written> WriteAsync(
        string key,
        ReadOnlyMemory<byte> value,
        Condition condition = default,
        TimeSpan? ttl = null,
        string? idempotencyKey = null,
        CancellationToken ct = default) =>
        PutAsync(key, value, new RegisterOptions { Condition = condition, Ttl = ttl, IdempotencyKey = idempotencyKey }, ct);

    // Encoding copies the value, so the caller may reuse its buffer when this method returns.
    public async Task<Written> PutAsync(string key, ReadOnlyMemory<byte> value, RegisterOptions options, CancellationToken ct = default) =>
        ToWritten(await SendAsync(options.ToPut(key, value), options.IdempotencyKey, ct).ConfigureAwait(false));

    public Task<Written> DeleteAsync(string key, Condition condition = default, string? idempotencyKey = null, CancellationToken ct = default) =>
        RemoveAsync(key, new RegisterOptions { Condition = condition, IdempotencyKey = idempotencyKey }, ct);

    public async Task<Written> RemoveAsync(string key, RegisterOptions options, CancellationToken ct = default) =>
        ToWritten(await SendAsync(options.ToDelete(key), options.IdempotencyKey, ct).ConfigureAwait(false));

    public async Task<RegisterTransactionResult> TransactAsync(
        RegisterTransaction transaction, string? idempotencyKey = null, CancellationToken ct = default)
    {
        var command = transaction.ToCommand();
        var sending = command.IsAttempt && idempotencyKey is not null
            ? Attempts.SettleAsync(options => With(options).SendAsync(command, idempotencyKey, ct), CallOptions, Context, ct)
            : SendAsync(command, idempotencyKey, ct);
        var (succeeded, revision, found) = TransactionResult.Decode(Unrefused(await sending.ConfigureAwait(false)));
        var steps = succeeded ? command.Then : command.Else;
        return new(succeeded, revision, [.. steps.Zip(found, (step, before) => new RegisterStepResult(step.Key, before.Version, before.Value?.Bytes))]);
    }

    public Task<long> DeletePrefixAsync(string prefix, string? idempotencyKey = null, CancellationToken ct = default) =>
        CountAsync(new RegisterCommand.DeletePrefix(prefix), idempotencyKey, ct);

    public Task<long> ForgetFencingTokensAsync(string prefix, string? idempotencyKey = null, CancellationToken ct = default) =>
        CountAsync(new RegisterCommand.ForgetFences(prefix), idempotencyKey, ct);

    public Task<IRegisterSession> OpenSessionAsync(TimeSpan timeout, CancellationToken ct = default) => RegisterSession.OpenAsync(this, timeout, ct);

    /// <summary>Opens a session that the caller must renew, and returns its id.</summary>
    public Task<ulong> CreateSessionAsync(ulong timeoutMs, CancellationToken ct) => CreateSessionAsync(NewSessionId(), timeoutMs, ct);

    public ulong NewSessionId() => 1 + (BitConverter.ToUInt64(Context.Platform.UniqueBytes(sizeof(ulong))) % MaxSessionId);

    /// <summary>Opens the session with this id, and returns the id. If the id is in use, the call fails as contended.</summary>
    public async Task<ulong> CreateSessionAsync(ulong id, ulong timeoutMs, CancellationToken ct)
    {
        try
        {
            await ApplyAsync(new RegisterCommand.OpenSession(timeoutMs) { Session = id }, idempotencyKey: null, ct).ConfigureAwait(false);
            return id;
        }
        catch (NotAppliedException e) when (e.Reason is not (NotAppliedReason.Contended or NotAppliedReason.Forbidden))
        {
            CloseSessionInBackground(id);
            throw;
        }
    }

    public Task RenewSessionAsync(ulong id, CancellationToken ct) => ApplyAsync(new RegisterCommand.RenewSession { Session = id }, idempotencyKey: null, ct);

    /// <summary>Returns an encoded <see cref="Protocol.Log.RenewalResult"/>.</summary>
    public Task<Value> RenewSessionsAsync(EquatableArray<ulong> ids, CancellationToken ct) =>
        ApplyAsync(new RegisterCommand.RenewSessions(ids), idempotencyKey: null, ct);

    /// <summary>Closes a session that may be open in only some groups. Ignores a failure, because the session then expires.</summary>
    public void CloseSessionInBackground(ulong id) =>
        Context.Platform.Time.Detached(() => CloseSessionAsync(id, idempotencyKey: null, Context.Stopped).MayBeAbandoned());

    /// <summary>Returns the number of deleted keys.</summary>
    public Task<long> CloseSessionAsync(ulong id, string? idempotencyKey, CancellationToken ct) =>
        CountAsync(new RegisterCommand.CloseSession { Session = id }, idempotencyKey, ct);

    public async Task<RegisterPage> RangeAsync(
        string prefix, string? after = null, int limit = 100, Consistency consistency = Consistency.Linearizable, CancellationToken ct = default)
    {
        CheckPrefix(prefix);
        if (limit is < 1 or > MaxLimit)
            throw new ArgumentException($"The limit is {limit}, but must be 1 to {MaxLimit}.", nameof(limit));
        var answer = await QueryAsync(new RegisterQuery.Range(prefix, after, limit), consistency, ct).ConfigureAwait(false);
        return new RegisterPage(answer.Revision, [.. answer.Rows.Select(ToItem)], answer.Next);
    }

    public IAsyncEnumerable<RegisterEvent> WatchAsync(
        string keyOrPrefix, bool isPrefix, WatchPosition? after = null, WatchOptions options = default, CancellationToken ct = default) =>
        WatchAsync(keyOrPrefix, isPrefix, after, new WatchMode { IsLocal = options.Consistency == Consistency.Local }, ct);

    public IAsyncEnumerable<RegisterEvent> WatchAsync(
        string keyOrPrefix, bool isPrefix, WatchPosition? after, WatchMode mode, CancellationToken ct)
    {
        CheckWatched(keyOrPrefix, isPrefix);
        // A prefix that spans groups is refused here, and not with the first event.
        _ = calls.SourceOf(keyOrPrefix, isPrefix);
        var watch = new PositionedWatch<RegisterEvent, RegisterEvent>(
            () => calls.SourceOf(keyOrPrefix, isPrefix),
            (from, asked, token) => StreamAsync(keyOrPrefix, isPrefix, from, asked, token),
            next => WatchStep.Of(next, isPrefix),
            (next, cursor) => next with { Position = cursor.Position!.Value, StartsReset = cursor.StartsReset });
        return watch.RunAsync(after, keyOrPrefix, isPrefix, mode, ct);
    }

    /// <summary>Returns the events after a whole revision, without positions.</summary>
    public IAsyncEnumerable<RegisterEvent> StreamAsync(
        string keyOrPrefix, bool isPrefix, ulong? after, WatchMode mode, CancellationToken ct)
    {
        CheckWatched(keyOrPrefix, isPrefix);
        var events = calls.WatchAsync(keyOrPrefix, isPrefix, after, mode, ct);
        return Observer?.OnWatch(keyOrPrefix, events, Reopen) ?? events;

        IAsyncEnumerable<RegisterEvent> Reopen() => calls.WatchAsync(keyOrPrefix, isPrefix, after: null, mode, ct);
    }

    private async Task<long> CountAsync(RegisterCommand.OfManyKeys command, string? idempotencyKey, CancellationToken ct) =>
        CountResult.Decode(await ApplyAsync(command, idempotencyKey, ct).ConfigureAwait(false)).Count;

    private async Task<Value> ApplyAsync(RegisterCommand command, string? idempotencyKey, CancellationToken ct) =>
        Unrefused(await SendAsync(command, idempotencyKey, ct).ConfigureAwait(false));

    // Puts and deletes call it directly, which saves a task.
    private Task<Value> SendAsync(RegisterCommand command, string? idempotencyKey, CancellationToken ct) => command.Problem is { } problem
        ? throw new ArgumentException(problem)
        : Observer?.BeforeWrite(CallFor(command, idempotencyKey, ct)) is { } pause ? SendAfterAsync(pause, command, idempotencyKey, ct)
        : SendNowAsync(command, idempotencyKey, ct);

    private async Task<Value> SendAfterAsync(Task pause, RegisterCommand command, string? idempotencyKey, CancellationToken ct)
    {
        // The caller may reuse its buffers meanwhile.
        var copy = RegisterCommand.Decode(command.Encode());
        await pause.ConfigureAwait(false);
        return await SendNowAsync(copy, idempotencyKey, ct).ConfigureAwait(false);
    }

    private Task<Value> SendNowAsync(RegisterCommand command, string? idempotencyKey, CancellationToken ct) =>
        Observed(command, idempotencyKey, calls.ApplyAsync(authorize?.Invoke(command) ?? command, idempotencyKey, ct, CallOptions), ct);

    private Task<RegisterAnswer> QueryAsync(RegisterQuery query, Consistency consistency, CancellationToken ct) =>
        Observed(query, key: null, calls.QueryAsync(query, consistency, ct), ct);

    private Task<T> Observed<T>(object request, string? key, Task<T> outcome, CancellationToken ct) =>
        Observer?.OnCallAsync(CallFor(request, key, ct), outcome) ?? outcome;

    private AppCall CallFor(object request, string? key, CancellationToken ct) =>
        new(request, request is RegisterCommand { OnlyReads: false }, Context.OperationTimeout)
        {
            IdempotencyKey = key,
            Cancellation = ct,
        };

    private static Value Unrefused(Value result) => RegisterRefusal.In(result) is { } refusal ? throw ToException(refusal) : result;

    private static Exception ToException(RegisterRefusal refusal) => refusal.Kind switch
    {
        RefusalKind.SessionEnded =>
            new SessionExpiredException($"The session {refusal.Number} has ended, or never existed. Nothing was applied.") { RegisterSession = refusal.Number },
        RefusalKind.SessionOfOtherUser => new NotAppliedException(NotAppliedReason.Forbidden, $"The session {refusal.Number} belongs to another user."),
        RefusalKind.SessionExists => new NotAppliedException(
            NotAppliedReason.Contended, "The random id of the new session is already in use. Try again."),
        RefusalKind.SlotFull => new NotAppliedException(
            NotAppliedReason.Overloaded, "Concurrent transactions read too many bytes. Try again, with a new idempotency key if the call had one."),
        RefusalKind.StaleToken => new StaleFencingTokenException(refusal.Key, refusal.Number),
        RefusalKind.ReadsTooLarge => new ArgumentException(
            $"The transaction would read {refusal.Number} bytes: the limit is {RegisterCommand.MaxValueBytes} bytes. Nothing was applied."),
        _ => new ArgumentException($"The command was refused for a reason that this version does not know ({refusal.Kind})."),
    };

    private static Written ToWritten(Value encoded)
    {
        var result = RegisterResult.Decode(Unrefused(encoded));
        return new Written(result.Happened, result.Created, result.Version);
    }

    private static RegisterItem ToItem(RegisterRow row) => new(row.Key, row.Version, row.Value.Bytes)
    {
        Ttl = row.TtlMs == 0 ? null : TimeSpan.FromMilliseconds((long)Math.Min(row.TtlMs, MaxTtlMs)),
        Session = row.Session == 0 ? null : row.Session,
    };

    private static void CheckWatched(string keyOrPrefix, bool isPrefix)
    {
        if (isPrefix)
            CheckPrefix(keyOrPrefix);
        else
            CheckKey(keyOrPrefix);
    }

    private static void CheckKey(string key)
    {
        if (InstanceName.Problem(key) is { } problem)
            throw new ArgumentException(problem, nameof(key));
    }

    private static void CheckPrefix(string prefix)
    {
        if (Encoding.UTF8.GetByteCount(prefix) > InstanceName.MaxBytes)
            throw new ArgumentException($"The prefix is longer than the longest key, which has {InstanceName.MaxBytes} bytes.", nameof(prefix));
    }
}

/// <summary>A store that knows the clock and the lifetime of its actor system. An app's own store does not.</summary>
internal interface IHasContext
{
    SessionContext? Context { get; }

    /// <summary>Null: the store has no logger.</summary>
    ValueWarnings? ValueWarnings { get; }

    /// <summary>The queues of the app's updates, or null if the store serves no app.</summary>
    UpdateQueues? Updates { get; }

    static Platform PlatformOf(IRegisterStore? store) => (store as IHasContext)?.Context?.Platform ?? Platform.Real;
}
