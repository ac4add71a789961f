using System.Collections.Concurrent;
using Microsoft.Extensions.Time.Testing;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Paxos.Actors.Platforms;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests.Log;

/// <summary>A session with a log whose answers the test gives.</summary>
public sealed class LogSessionTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly FakeLog log = new();

    [Fact]
    public Task A_lost_sign_of_life_is_repeated() => VirtualTime.RunAsync(async () =>
    {
        var session = await OpenAsync();
        log.Clock.Advance(TimeSpan.FromSeconds(30));
        (await log.NextAsync<Command.KeepAlive>()).Done.SetException(new OutcomeUnknownException("lost"));
        await log.NextAsync<Command.KeepAlive>();
        (await log.NextAsync<Command.KeepAlive>()).Done.SetResult(default);
        await SilenceIsAsync(session, TimeSpan.Zero);
        // The session was opened more than its timeout ago.
        log.Clock.Advance(TimeSpan.FromSeconds(35));
        await log.NextAsync<Command.KeepAlive>();
        Assert.False(session.Ended.IsCancellationRequested);
    });

    [Fact]
    public Task It_ends_before_the_log_can_end_it_counted_from_when_the_renewal_was_sent() => VirtualTime.RunAsync(async () =>
    {
        var session = await OpenAsync();
        log.Clock.Advance(TimeSpan.FromSeconds(25));
        var renewal = await log.NextAsync<Command.KeepAlive>();
        log.Clock.Advance(TimeSpan.FromSeconds(25));
        await log.NextAsync<Command.KeepAlive>();
        renewal.Done.SetResult(default);
        await SilenceIsAsync(session, TimeSpan.FromSeconds(25));
        // The renewal was sent 45 s ago, and its answer came 20 s ago.
        log.Clock.Advance(TimeSpan.FromSeconds(20));
        await log.NextAsync<Command.KeepAlive>();
        Assert.False(session.Ended.IsCancellationRequested);
        log.Clock.Advance(TimeSpan.FromSeconds(14));
        Assert.Equal(new Command.Close(7), (await log.NextAsync<Command.Close>()).Command);
        Assert.True(session.Ended.IsCancellationRequested);
        await Assert.ThrowsAsync<SessionExpiredException>(() => session.ApplyAsync(default, CancellationToken.None));
    });

    [Fact]
    public Task Each_command_has_a_number_and_what_nobody_waits_for_is_acknowledged() => VirtualTime.RunAsync(async () =>
    {
        var session = await OpenAsync();
        var x = session.ApplyAsync(Value.FromUtf8("x"), CancellationToken.None);
        var y = session.ApplyAsync(Value.FromUtf8("y"), CancellationToken.None);
        var first = await log.NextAsync<Command.Apply>();
        var second = await log.NextAsync<Command.Apply>();
        Assert.Equal(new Command.Apply(7, 1, 0, Value.FromUtf8("x")), first.Command);
        Assert.Equal(new Command.Apply(7, 2, 0, Value.FromUtf8("y")), second.Command);
        second.Done.SetResult(default);
        await y;
        _ = session.ApplyAsync(Value.FromUtf8("z"), CancellationToken.None);
        Assert.Equal(new Command.Apply(7, 3, 0, Value.FromUtf8("z")), (await log.NextAsync<Command.Apply>()).Command);
        // The log keeps the results of three commands for this session.
        var refused = await Assert.ThrowsAsync<NotAppliedException>(() => session.ApplyAsync(default, CancellationToken.None));
        Assert.Equal(NotAppliedReason.Overloaded, refused.Reason);
        first.Done.SetException(new OutcomeUnknownException("no answer"));
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => x);
        _ = session.ApplyAsync(Value.FromUtf8("a"), CancellationToken.None);
        Assert.Equal(new Command.Apply(7, 4, 2, Value.FromUtf8("a")), (await log.NextAsync<Command.Apply>()).Command);
    });

    [Fact]
    public Task A_session_that_opens_when_nobody_waits_any_more_is_closed() => VirtualTime.RunAsync(async () =>
    {
        using var ending = new CancellationTokenSource();
        var opening = LogSession.OpenAsync(log, Timeout, ending.Token);
        var open = await log.NextAsync<Command.Open>();
        await ending.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => opening);
        open.Done.SetResult(Number(7));
        Assert.Equal(new Command.Close(7), (await log.NextAsync<Command.Close>()).Command);
    });

    [Fact]
    public Task An_opening_waits_until_all_members_support_sessions() => VirtualTime.RunAsync(async () =>
    {
        var opening = LogSession.OpenAsync(log, Timeout, CancellationToken.None);
        (await log.NextAsync<Command.Open>()).Done.SetException(new NotAppliedException(NotAppliedReason.Forming, "not yet"));
        (await log.NextAsync<Command.Open>()).Done.SetResult(Number(7));
        Assert.Equal(7UL, (await opening).Number);
    });

    [Fact]
    public Task It_ends_with_the_actor_system() => VirtualTime.RunAsync(async () =>
    {
        var session = await OpenAsync();
        await log.Stopping.CancelAsync();
        Assert.True(session.Ended.IsCancellationRequested);
    });

    private async Task<LogSession> OpenAsync()
    {
        var opening = LogSession.OpenAsync(log, Timeout, CancellationToken.None);
        (await log.NextAsync<Command.Open>()).Done.SetResult(Number(7));
        return await opening;
    }

    private static Task SilenceIsAsync(LogSession session, TimeSpan expected) =>
        Eventually.HoldsAsync(() => session.Silence == expected, () => $"the silence is {session.Silence}, not {expected}");

    private static Value Number(ulong number)
    {
        var writer = new CanonicalWriter();
        writer.Number(number);
        return new Value(writer.Written.ToArray());
    }

    private sealed record Sent(Command Command, TaskCompletionSource<Value> Done);

    private sealed class FakeLog : IMachineCalls
    {
        private readonly ConcurrentQueue<Sent> sent = [];

        // The clock that the session measures its silence with. It stands still while the timers fire in virtual time.
        public FakeTimeProvider Clock { get; } = new();

        public CancellationTokenSource Stopping { get; } = new();

        public SessionContext Sessions =>
            new(Eventually.Bound, MaxInFlight: 3, Clock, new Platform { Time = VirtualTime.Clock }, Stopping.Token);

        public SessionKeeper Keeper => field ??= new SessionKeeper(this);

        /// <summary>Waits for the next command of this type. Earlier signs of life get no answer.</summary>
        public async Task<Sent> NextAsync<TCommand>()
            where TCommand : Command
        {
            Sent? next = null;
            await Eventually.HoldsAsync(
                () =>
                {
                    while (sent.TryDequeue(out next) && next.Command is not TCommand)
                        Assert.IsType<Command.KeepAlive>(next.Command);
                    return next is not null;
                },
                () => $"no {typeof(TCommand).Name} comes");
            return next!;
        }

        public async Task<Value> SendAsync(Command command, CancellationToken ct)
        {
            var done = new TaskCompletionSource<Value>(TaskCreationOptions.RunContinuationsAsynchronously);
            sent.Enqueue(new Sent(command, done));
            return await done.Task.WaitAsync(ct);
        }

        public Task<Value> ApplyAsync(Value command, string? idempotencyKey, CancellationToken ct, CallOptions options) =>
            throw new NotSupportedException();

        public Task<ulong> RevokeAsync(ulong generation, CancellationToken ct) => throw new NotSupportedException();

        public Task<Value> QueryAsync(Value question, bool isLocal, CancellationToken ct) => throw new NotSupportedException();

        public WatchSource? Source => null;

        public IAsyncEnumerable<TopicEvent> WatchAsync(
            string topicOrPrefix, bool isPrefix, ulong? after, CancellationToken ct, WatchMode mode = default) =>
            throw new NotSupportedException();
    }
}
