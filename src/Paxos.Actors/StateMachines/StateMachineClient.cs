using System.Runtime.CompilerServices;
using Paxos.Actors.Json;
using Paxos.Actors.Log;
using Paxos.Actors.Registers;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.StateMachines;

/// <summary>Encodes the calls of an app for a state machine, and decodes the results.</summary>
/// <param name="refuse">Says why a command makes no sense, or returns null.</param>
internal class StateMachineClient<TCommand, TResult>(
    string name, IMachineCalls calls, ICodec<TCommand> commands, ICodec<TResult> results, Func<Value, string?> refuse,
    UnreadableValues unreadable) : IStateMachineClient<TCommand, TResult>
{
    // A command travels in one message, like the value of a register. A machine whose commands are bytes has room for a header of its own.
    private static readonly int MaxCommandBytes = IRegisterStore.MaxValueBytes + (typeof(TCommand) == typeof(ReadOnlyMemory<byte>) ? 16 * 1024 : 0);

    private static readonly TimeSpan MinTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxTimeout = TimeSpan.FromMilliseconds(Sessions.MaxTimeoutMs);

    public string Name => name;

    public IRevocable Log => calls;

    private CallOptions Options { get; init; }

    /// <summary>Returns a client whose commands outside sessions have these options.</summary>
    public StateMachineClient<TCommand, TResult> With(CallOptions options) =>
        new(name, calls, commands, results, refuse, unreadable) { Options = options };

    public Task<TResult> ApplyAsync(TCommand command, string? idempotencyKey = null, CancellationToken ct = default) =>
        Observed(command, isWrite: true, idempotencyKey, SendAsync(command, idempotencyKey, ct), ct);

    public Task<TResult> QueryAsync(
        TCommand question, Consistency consistency = Consistency.Linearizable, CancellationToken ct = default) =>
        Observed(question, isWrite: false, key: null, AskAsync(question, consistency, ct), ct);

    public virtual Task<TAnswer> QueryAsync<TMachine, TAnswer>(
        Func<TMachine, TAnswer> question, Consistency consistency = Consistency.Linearizable, CancellationToken ct = default)
        where TMachine : StateMachine<TCommand, TResult> => throw new NotSupportedException(
            $"A query that is passed as a delegate needs a replica in this process, and this app has no replica of '{Name}'. "
            + "Override Query in the state machine, and send the query as a command.");

    public async IAsyncEnumerable<MachineEvent<TResult>> WatchAsync(
        string topic,
        bool isPrefix = false,
        WatchPosition? after = null,
        WatchOptions options = default,
        [EnumeratorCancellation] CancellationToken ct = default)
    {
        var watch = new PositionedWatch<TopicEvent, (TopicEvent, WatchPosition)>(
            () => calls.Source,
            (from, mode, token) => StreamAsync(topic, isPrefix, from, mode, token),
            WatchStep.Of,
            (next, cursor) => (next, cursor.Position!.Value));
        var events = watch.RunAsync(after, topic, isPrefix, new WatchMode { IsLocal = options.Consistency == Consistency.Local }, ct);
        await foreach (var (next, position) in events.ConfigureAwait(false))
        {
            if (next.Kind == TopicEventKind.Reset)
                yield return new MachineEvent<TResult>(next.Index, next.Topic, IsReset: true, default) { Position = position };
            else if (next.Kind == TopicEventKind.Notification && TryDecode(next, options, out var notification))
                yield return new MachineEvent<TResult>(next.Index, next.Topic, IsReset: false, notification) { Position = position };
        }
    }

    public async Task<IMachineSession<TCommand, TResult>> OpenSessionAsync(TimeSpan timeout, CancellationToken ct = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(timeout, MinTimeout);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(timeout, MaxTimeout);
        return new Session(this, await LogSession.OpenAsync(calls, timeout, ct).ConfigureAwait(false));
    }

    protected Task<T> Observed<TRequest, T>(TRequest request, bool isWrite, string? key, Task<T> outcome, CancellationToken ct) =>
        calls.Sessions.Platform.Observer is { } observer && request is not null
            ? observer.OnCallAsync(
                new(request, isWrite, calls.Sessions.OperationTimeout) { Machine = name, IdempotencyKey = key, Cancellation = ct },
                outcome)
            : outcome;

    private async Task<TResult> SendAsync(TCommand command, string? idempotencyKey, CancellationToken ct) =>
        Decode(await calls.ApplyAsync(Encode(command), idempotencyKey, ct, Options).ConfigureAwait(false));

    private async Task<TResult> AskAsync(TCommand question, Consistency consistency, CancellationToken ct) =>
        Decode(await calls.QueryAsync(Encode(question), isLocal: consistency == Consistency.Local, ct).ConfigureAwait(false));

    private IAsyncEnumerable<TopicEvent> StreamAsync(string topic, bool isPrefix, ulong? after, WatchMode mode, CancellationToken ct)
    {
        var events = calls.WatchAsync(topic, isPrefix, after, ct, mode);
        return calls.Sessions.Platform.Observer?.OnWatch(topic, events, Reopen) ?? events;

        IAsyncEnumerable<TopicEvent> Reopen() => calls.WatchAsync(topic, isPrefix, after: null, ct, mode);
    }

    private bool TryDecode(TopicEvent next, WatchOptions options, out TResult? notification)
    {
        var subject = new UnreadableValues.Subject(name, next.Topic, typeof(TResult), results.GetType());
        try
        {
            notification = Decode(next.Notification);
            unreadable.OnReadable(subject, next.Index);
            return true;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            unreadable.OnSkipped(subject, next.Index, e);
            options.OnUnreadable?.Invoke(new UnreadableValue(next.Topic, next.Index, e));
            notification = default;
            return false;
        }
    }

    private TResult Decode(Value result)
    {
        try
        {
            using var reading = new MachineReading();
            return results.Decode(result.Bytes);
        }
        // An ArgumentException would tell the caller that the command was not applied.
        catch (ArgumentException e)
        {
            throw new FormatException($"The machine has answered, but the codec cannot read its answer: {e.Message}", e);
        }
    }

    /// <exception cref="ArgumentException">The command cannot be encoded exactly, is too large, or makes no sense.</exception>
    private Value Encode(TCommand command)
    {
        ArgumentNullException.ThrowIfNull(command);
        ReadOnlyMemory<byte> bytes;
        try
        {
            bytes = commands is JsonCodec<TCommand> json
                ? json.Encode(command, onChange: static change => throw new ArgumentException(change))
                : commands.Encode(command);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            throw new ArgumentException($"The command can't be encoded: {e.Message}", nameof(command), e);
        }
        if (bytes.Length > MaxCommandBytes)
            throw new ArgumentException($"The command has {bytes.Length} bytes: the limit is {MaxCommandBytes} bytes.", nameof(command));
        var encoded = new Value(bytes);
        return refuse(encoded) is { } refusal ? throw new ArgumentException(refusal, nameof(command)) : encoded;
    }

    private sealed class Session(StateMachineClient<TCommand, TResult> machine, LogSession session) : IMachineSession<TCommand, TResult>
    {
        private int isDisposed;

        public ulong Number => session.Number;

        public CancellationToken Ended => session.Ended;

        public Task<TResult> ApplyAsync(TCommand command, CancellationToken ct = default) =>
            machine.Observed(command, isWrite: true, key: null, SendAsync(command, ct), ct);

        public async ValueTask DisposeAsync()
        {
            if (Interlocked.Exchange(ref isDisposed, 1) == 0 && !session.IsLost)
                await session.CloseAsync().ConfigureAwait(false);
        }

        private async Task<TResult> SendAsync(TCommand command, CancellationToken ct)
        {
            ObjectDisposedException.ThrowIf(isDisposed == 1, this);
            return machine.Decode(await session.ApplyAsync(machine.Encode(command), ct).ConfigureAwait(false));
        }
    }
}
