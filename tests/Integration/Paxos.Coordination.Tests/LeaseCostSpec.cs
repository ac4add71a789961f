using Paxos.Actors.Exceptions;
using Paxos.Actors.Leases;
using Paxos.Actors.Log;
using Paxos.Protocol;
using Paxos.Protocol.Leases;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.Coordination.Tests;

/// <summary>Counts the commands and the events that the leases of one member or client cost.</summary>
public sealed class LeaseCostSpec
{
    private static readonly LeaseTimes Short = new LockOptions().Times;
    private static readonly LeaseTimes Long = new LockOptions { Timeout = TimeSpan.FromMinutes(10) }.Times;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Locks_are_renewed_together_when_the_first_is_due_and_not_when_one_is_taken(bool isClient) => RunAsync(
        isClient,
        async (keeper, calls) =>
        {
            for (var i = 0; i < 30; i++)
                await AcquireAsync(keeper, $"{i}", Short);
            await keeper.GiveUpAsync(await AcquireAsync(keeper, "other", Short));
            Assert.Empty(calls.Renewals);

            await VirtualTime.DelayAsync(Short.Interval * 2);
            Assert.Equal([30, 30], calls.Renewals);
        });

    [Theory]
    [InlineData(600_000, 15_000, new[] { 1, 1 })]
    [InlineData(20_000, 11_000, new[] { 11, 11 })]
    public Task A_shorter_lock_is_renewed_in_time_and_only_with_similar_ones(int othersMs, int timeoutMs, int[] renewals) => RunAsync(
        isClient: false,
        async (keeper, calls) =>
        {
            for (var i = 0; i < 10; i++)
                await AcquireAsync(keeper, $"{i}", new LockOptions { Timeout = TimeSpan.FromMilliseconds(othersMs) }.Times);
            var times = new LockOptions { Timeout = TimeSpan.FromMilliseconds(timeoutMs) }.Times;
            await AcquireAsync(keeper, "short", times);

            await VirtualTime.DelayAsync(times.Interval * 2.1);
            Assert.Equal(renewals, calls.Renewals);
        });

    [Fact]
    public Task Renewals_stop_with_the_last_lock_and_begin_again_with_the_next() => RunAsync(
        isClient: false,
        async (keeper, calls) =>
        {
            await keeper.GiveUpAsync(await AcquireAsync(keeper, "first", Short));
            await VirtualTime.DelayAsync(Short.Interval * 1.5);
            await AcquireAsync(keeper, "second", Short);
            await VirtualTime.DelayAsync(Short.Interval * 1.5);
            Assert.Equal([1], calls.Renewals);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_waiter_costs_one_renewed_ticket_and_a_hand_over_wakes_one_waiter(bool isClient) => RunAsync(
        isClient,
        async (keeper, calls) =>
        {
            const int Count = 40;
            var first = await AcquireAsync(keeper, "job", Long);
            var waiters = await Task.WhenAll(Enumerable.Range(0, Count).Select(i => AcquireAsync(keeper, "job", Long, $"{i}")));
            await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
            Assert.Equal(Count, calls.Renewals.Sum());
            Assert.InRange(calls.Renewals.Count, 1, Count / 4);

            await keeper.GiveUpAsync(first);
            foreach (var waiter in waiters.OrderBy(waiter => waiter.Ticket))
            {
                await waiter.Won;
                Assert.True(waiter.IsValid);
                await keeper.GiveUpAsync(waiter);
            }
            Assert.Equal((Count, Count), (calls.Renewals.Sum(), calls.Notifications));
        });

    [Fact]
    public Task A_waiter_whose_first_renewal_fails_is_renewed_again_and_keeps_its_watch() => RunAsync(
        isClient: false,
        async (keeper, calls) =>
        {
            var first = await AcquireAsync(keeper, "job", Long);
            calls.RenewalsToRefuse = 1;
            var waiter = await AcquireAsync(keeper, "job", Long, "next");
            await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
            Assert.Equal([1, 2], calls.Renewals);

            await keeper.GiveUpAsync(first);
            await waiter.Won;
            Assert.Equal(1, calls.Notifications);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "ci")]
    public Task A_burst_beyond_max_in_flight_sends_each_command_once(bool isClient) => RunAsync(
        isClient,
        async (keeper, calls) =>
        {
            const int Count = LeaseKeeper.MaxCallsAtOnce + 300;
            var leases = await Task.WhenAll(Enumerable.Range(0, Count).Select(i => AcquireAsync(keeper, $"{i}", Long)));
            await Task.WhenAll(leases.Select(keeper.GiveUpAsync));
            Assert.Equal(2 * Count, calls.Commands);
        },
        $"paxos {{ log.max-in-flight = {LeaseKeeper.MaxCallsAtOnce + 100}, client.max-in-flight = {LeaseKeeper.MaxCallsAtOnce + 100} }}");

    [Fact]
    public Task A_request_that_is_canceled_before_its_turn_does_not_take_the_lock() => RunAsync(
        isClient: false,
        async (keeper, calls) =>
        {
            var stall = new TaskCompletionSource<Value>();
            calls.Answer = stall.Task;
            var ahead = Task.WhenAll(Enumerable.Range(0, LeaseKeeper.MaxCallsAtOnce).Select(i => AcquireAsync(keeper, $"{i}", Long)));
            using var canceling = new CancellationTokenSource();
            var late = keeper.AcquireAsync("job", "me", Long, waits: true, "", onWithdrawal: null, canceling.Token);
            await canceling.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => late);

            calls.Answer = null;
            stall.SetException(new NotAppliedException(NotAppliedReason.Forbidden, "The spec refuses this call."));
            await Assert.ThrowsAsync<NotAppliedException>(() => ahead);
            await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
            Assert.Equal(LeaseKeeper.MaxCallsAtOnce, calls.Commands);
        });

    private static async Task<KeptLease> AcquireAsync(LeaseKeeper keeper, string name, LeaseTimes times, string owner = "me") =>
        (await keeper.AcquireAsync(name, owner, times, waits: true, "", onWithdrawal: null, default))!;

    private static Task RunAsync(bool isClient, Func<LeaseKeeper, CountedCalls, Task> spec, string settings = "") =>
        VirtualTime.RunAsync(async () =>
        {
            await using var cluster = await Simulated.StartAsync(nodes: 1, settings);
            ILeaseSource source = isClient ? cluster.StartApp(more: settings) : cluster["a"];
            var calls = new CountedCalls(source.Leases!);
            var keeper = new LeaseKeeper(calls, source.Clock);
            await keeper.GetAsync("ready", default);
            await spec(keeper, calls);
        });

    private sealed class CountedCalls(IMachineCalls calls) : IMachineCalls
    {
        /// <summary>The number of tickets in each renewal.</summary>
        public List<int> Renewals { get; } = [];

        public int Commands { get; private set; }

        public int Notifications { get; private set; }

        public int RenewalsToRefuse { get; set; }

        /// <summary>The answer to each command. Null: the cluster answers.</summary>
        public Task<Value>? Answer { get; set; }

        public WatchSource? Source => calls.Source;

        public SessionContext Sessions => calls.Sessions;

        public SessionKeeper Keeper => calls.Keeper;

        public Task<Value> ApplyAsync(Value command, string? idempotencyKey, CancellationToken ct, CallOptions options = default)
        {
            Commands++;
            if (LeaseCommand.Decode(command) is LeaseCommand.Renew renew)
            {
                Renewals.Add(renew.Tickets.Length);
                if (RenewalsToRefuse-- > 0)
                    return Task.FromException<Value>(new NotAppliedException(NotAppliedReason.Overloaded, "The spec refuses this call."));
            }
            return Answer ?? calls.ApplyAsync(command, idempotencyKey, ct, options);
        }

        public IAsyncEnumerable<TopicEvent> WatchAsync(
            string topicOrPrefix, bool isPrefix, ulong? after, CancellationToken ct, WatchMode mode = default) =>
            calls.WatchAsync(topicOrPrefix, isPrefix, after, ct, mode).Select(@event =>
            {
                Notifications += @event.Kind == TopicEventKind.Notification ? 1 : 0;
                return @event;
            });

        public Task<Value> QueryAsync(Value question, bool isLocal, CancellationToken ct) => calls.QueryAsync(question, isLocal, ct);

        public Task<Value> SendAsync(Command command, CancellationToken ct) => calls.SendAsync(command, ct);

        public Task<ulong> RevokeAsync(ulong generation, CancellationToken ct) => calls.RevokeAsync(generation, ct);
    }
}
