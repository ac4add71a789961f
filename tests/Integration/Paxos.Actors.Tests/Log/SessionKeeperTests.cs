using System.Collections.Immutable;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Paxos.Actors.Platforms;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests.Log;

/// <summary>Many sessions at a log whose answers the test gives. A session is due after 5 s, and ends after 13 s.</summary>
public sealed class SessionKeeperTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    [Theory]
    [InlineData(1, "5:1 10:1")]
    [InlineData(3, "5:3 10:3")]
    [InlineData(2001, "5:1000 5:1000 5:1 10:1000 10:1000 10:1")]
    public Task Sessions_share_commands(int count, string renewals) => RunAsync(async log =>
    {
        var sessions = await log.OpenAsync(count);
        await SleepAsync(14);
        Assert.Equal(renewals, log.Renewals);
        Assert.DoesNotContain(sessions, session => session.Ended.IsCancellationRequested);
    });

    [Fact]
    public Task Sessions_that_open_at_different_times_soon_share_one_renewal() => RunAsync(async log =>
    {
        for (var count = 0; count < 5; count++, await SleepAsync(1))
            await log.OpenAsync(1);
        await SleepAsync(14);
        Assert.Equal("5:3 8:5 13:5 18:5", log.Renewals);
    });

    [Fact]
    public Task A_late_log_gets_no_second_renewal() => RunAsync(async log =>
    {
        log.Answer = async _ =>
        {
            await SleepAsync(3.5);
            return default;
        };
        await log.OpenAsync(3);
        await SleepAsync(19);
        Assert.Equal("5:3 10:3 15:3", log.Renewals);
    });

    [Theory]
    [InlineData("lost", "5:3 9:3 11:3 12:3")]
    [InlineData("refused", "5:3 6:3 7:3 8:3 9:3 10:3 11:3 12:3")]
    public Task A_renewal_is_repeated_until_its_sessions_end_before_their_timeout(string fate, string renewals) => RunAsync(async log =>
    {
        log.Answer = _ => fate == "lost"
            ? new TaskCompletionSource<RenewalResult>().Task
            : throw new NotAppliedException(NotAppliedReason.Overloaded, "busy");
        var sessions = await log.OpenAsync(3);
        await SleepAsync(12.9);
        Assert.DoesNotContain(sessions, session => session.Ended.IsCancellationRequested);
        await SleepAsync(0.2);
        Assert.All(sessions, session => Assert.True(session.IsLost));
        await SleepAsync(30);
        Assert.Equal((renewals, 3), (log.Renewals, log.Closes));
    });

    [Fact]
    public Task A_session_that_the_log_does_not_renew_ends_alone() => RunAsync(async log =>
    {
        log.Answer = named => Task.FromResult(new RenewalResult(Ended: Only(1, named), Forbidden: Only(2, named)));
        var sessions = await log.OpenAsync(4);
        await SleepAsync(5.1);
        Assert.Equal([true, false, false, false], sessions.Select(session => session.IsLost));
        await SleepAsync(8);
        Assert.Equal([true, true, false, false], sessions.Select(session => session.IsLost));

        static EquatableArray<ulong> Only(ulong number, EquatableArray<ulong> named) => named.Where(number.Equals).ToImmutableArray();
    });

    [Fact]
    public Task A_short_session_is_renewed_in_time_beside_a_long_one_and_after_the_last_has_closed() => RunAsync(async log =>
    {
        await (await log.OpenAsync(1))[0].CloseAsync();
        await SleepAsync(1);
        await log.OpenAsync(1, TimeSpan.FromDays(1));
        var brief = (await log.OpenAsync(1, TimeSpan.FromSeconds(1.5)))[0];
        await SleepAsync(1.9);
        Assert.Equal(("1.5:1 2:1 2.5:1", false), (log.Renewals, brief.IsLost));
    });

    private static Task SleepAsync(double seconds) => VirtualTime.DelayAsync(TimeSpan.FromSeconds(seconds));

    private static Task RunAsync(Func<ScriptedLog, Task> test) => VirtualTime.RunAsync(async () =>
    {
        using var stopping = new CancellationTokenSource();
        await test(new ScriptedLog(stopping.Token));
        await stopping.CancelAsync();
    });

    private sealed class ScriptedLog(CancellationToken stopped) : ISessionCalls
    {
        private readonly long since = VirtualTime.Clock.GetTimestamp();
        private readonly List<string> renewals = [];
        private ulong lastSession;

        public SessionContext Sessions { get; } =
            new(Eventually.Bound, MaxInFlight: 3, VirtualTime.Clock, new Platform { Time = VirtualTime.Clock }, stopped);

        public SessionKeeper Keeper => field ??= new SessionKeeper(this);

        public Func<EquatableArray<ulong>, Task<RenewalResult>> Answer { get; set; } = _ => Task.FromResult(default(RenewalResult));

        /// <summary>The second of each renewal, and the number of its sessions.</summary>
        public string Renewals => string.Join(' ', renewals);

        public int Closes { get; private set; }

        public Task<LogSession[]> OpenAsync(int count, TimeSpan? timeout = null) =>
            Task.WhenAll(Enumerable.Range(0, count).Select(_ => LogSession.OpenAsync(this, timeout ?? Timeout, CancellationToken.None)));

        public async Task<Value> SendAsync(Command command, CancellationToken ct)
        {
            switch (command)
            {
                case Command.Open:
                    var writer = new CanonicalWriter();
                    writer.Number(++lastSession);
                    return writer.Taken;
                case Command.KeepAllAlive all:
                    return (await RenewAsync(all.Sessions)).Encode();
                case Command.KeepAlive one:
                    var result = await RenewAsync(ImmutableArray.Create(one.Session));
                    return result == default ? default : throw new NotAppliedException(NotAppliedReason.Forbidden, "not renewed");
                default:
                    Closes++;
                    return default;
            }
        }

        private Task<RenewalResult> RenewAsync(EquatableArray<ulong> named)
        {
            renewals.Add(FormattableString.Invariant($"{VirtualTime.Clock.GetElapsedTime(since).TotalSeconds:0.#}:{named.Count}"));
            return Answer(named);
        }
    }
}
