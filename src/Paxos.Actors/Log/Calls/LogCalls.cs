using System.Diagnostics;
using Akka.Actor;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Reports;
using Paxos.Actors.Settings;
using Paxos.Actors.State;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>Calls for a log of this node, from outside the actors.</summary>
/// <param name="clock">The node's clock for sessions. Null: the platform's.</param>
internal sealed class LogCalls(LogGroup group, PaxosSettings settings, TimeProvider? clock = null) : IMachineCalls
{
    private const int MaxKeyBytes = 128;

    public SessionContext Sessions { get; } = new(
        settings.OperationTimeout, settings.Log.Sessions.SessionMaxInFlight, clock ?? settings.Time, settings.Platform, group.Ended)
    {
        Holdings = group.Holdings,
        IsMember = true,
    };

    public SessionKeeper Keeper => LazyInitializer.EnsureInitialized(ref field, () => new SessionKeeper(this));

    public WatchSource? Source =>
        group.Lineage is { } lineage ? WatchSource.OfMachine(settings.Cluster, lineage, group.Group.ToString()) : null;

    private bool ContinuesInline { get; init; }

    /// <summary>
    /// Returns a copy that runs the code after an <c>await</c> on the log's own thread. This saves a thread switch. That code must be short,
    /// because the log waits for it.
    /// </summary>
    public LogCalls WithInlineContinuations() => new(group, settings, clock) { ContinuesInline = true };

    public async Task<Value> ApplyAsync(Value command, string? idempotencyKey, CancellationToken ct, CallOptions options = default)
    {
        CheckKey(idempotencyKey);
        ct.ThrowIfCancellationRequested();
        var client = await group.ClientAsync(ct).ConfigureAwait(false);
        return await (Spans.AreWanted
            ? TraceAsync(client, command, idempotencyKey, options, ct)
            : AskAsync(done => client.Tell(NewCommand(command, idempotencyKey, options, done)), null, ct)).ConfigureAwait(false);
    }

    public async Task<ulong> RevokeAsync(ulong generation, CancellationToken ct)
    {
        var revoke = new Command.Revoke(generation, Incarnations.Draw(settings.Platform).Number);
        return Generations.Decode(await SendAsync(revoke, ct).ConfigureAwait(false));
    }

    /// <summary>Applies a command with <see cref="LogCommand.IsUrgent"/>.</summary>
    public async Task<Value> ApplyUrgentAsync(Value command, CancellationToken ct)
    {
        var client = await group.ClientAsync(ct).ConfigureAwait(false);
        return await AskAsync(done => client.Tell(new LogCommand(command, null, done) { IsUrgent = true }), null, ct).ConfigureAwait(false);
    }

    public Task<Value> QueryAsync(Value question, bool isLocal, CancellationToken ct) =>
        AskAsync(machine => Answer(machine, question), isLocal, ct);

    public static Value Answer(IStateMachine machine, Value question)
    {
        try
        {
            return machine.Query(question);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            throw new CommandFailedException(e.Message) { ExceptionType = e.GetType().ToString() };
        }
    }

    public IAsyncEnumerable<TopicEvent> WatchAsync(
        string topicOrPrefix, bool isPrefix, ulong? after, CancellationToken ct, WatchMode mode = default) =>
        WatchAsync(
            from => new TopicWatcher(topicOrPrefix, isPrefix, from, settings.Log.WatchBuffer, settings.Buffers.Watches), after, mode, ct);

    public IAsyncEnumerable<TEvent> WatchAsync<TEvent>(
        Func<ulong?, BufferedWatcher<TEvent>> create, ulong? after, WatchMode mode, CancellationToken ct)
        where TEvent : class =>
        new LogWatch<TEvent>(this, group, settings.Time, create, mode).RunAsync(after, ct);

    public static void CheckKey(string? key)
    {
        if (key is not null && TextRules.Problem("idempotency key", key, MaxKeyBytes) is { } problem)
            throw new ArgumentException(problem, nameof(key));
    }

    public Task<TAnswer> AskAsync<TAnswer>(Func<IStateMachine, TAnswer> question, bool isLocal, CancellationToken ct) =>
        !isLocal && Spans.AreWanted ? TraceAsync(question, ct) : AnswerAsync(question, isLocal, ct);

    private Task<TAnswer> AnswerAsync<TAnswer>(Func<IStateMachine, TAnswer> question, bool isLocal, CancellationToken ct) =>
        AskAsync(new Question<TAnswer>(question), isLocal, ct);

    public async Task<TAnswer> AskAsync<TAnswer>(AwaitedQuestion<TAnswer> asked, bool isLocal, CancellationToken ct)
    {
        (await group.ClientAsync(ct).ConfigureAwait(false)).Tell(new LogRead(asked, isLocal));
        using var ending = group.Ended.UnsafeRegister(static asked => ((Question)asked!).Fail(NodeEnd.Unanswered()), asked);
        try
        {
            return await asked.Answered.WaitAsync(settings.OperationTimeout * 2, settings.Time, ct).ConfigureAwait(false);
        }
        catch (TimeoutException) when (!asked.Answered.IsCompleted)
        {
            throw NodeEnd.NoAnswer(changes: false, group.Ended);
        }
    }

    public async Task<Value> SendAsync(Command command, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        var client = await group.ClientAsync(ct).ConfigureAwait(false);
        return await AskAsync(done => client.Tell(new SessionCommand(command, done)), null, ct).ConfigureAwait(false);
    }

    private LogCommand NewCommand(Value command, string? key, CallOptions options, Completion done) =>
        new(command, key, done)
        {
            Generation = options.Generation,
            NeededRules = options.NeededRules,
            RepeatedWithinMs = options.LookBackMs(settings.Platform, settings.OperationTimeout),
        };

    // These are separate methods, so that calls without a trace allocate no closures.
    private Task<Value> TraceAsync(IActorRef client, Value command, string? key, CallOptions options, CancellationToken ct) =>
        TraceAsync(Spans.Apply, span => AskAsync(done => client.Tell(NewCommand(command, key, options, done)), span, ct));

    private Task<TAnswer> TraceAsync<TAnswer>(Func<IStateMachine, TAnswer> question, CancellationToken ct) =>
        TraceAsync(Spans.Read, _ => AnswerAsync(question, isLocal: false, ct));

    private async Task<T> TraceAsync<T>(string name, Func<Activity?, Task<T>> call)
    {
        using var span = Spans.BeginCall(name)?.Of(settings, group.Group);
        try
        {
            return await call(span).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            span?.Fail(e);
            throw;
        }
    }

    private async Task<Value> AskAsync(Action<Completion> ask, Activity? span, CancellationToken ct)
    {
        var done = new AwaitedCompletion(ContinuesInline) { Span = span };
        ask(done);
        using var ending = group.Ended.UnsafeRegister(static done => ((Completion)done!).Fail(NodeEnd.Unknown()), done);
        try
        {
            // The actor has a deadline of its own. This timeout matters only if it is stuck.
            return await done.Task.WaitAsync(settings.OperationTimeout * 2, settings.Time, ct).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            throw NodeEnd.NoAnswer(changes: true, group.Ended);
        }
    }
}
