using Paxos.Actors.Exceptions;
using Paxos.Actors.Messaging;
using Paxos.Actors.Reception;
using Paxos.Actors.Registers;
using Paxos.Actors.Users;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

public sealed class UpdateLifetimeSpec
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData("a", "")]
    [InlineData("app", "paxos.registers.groups = 2")]
    public Task An_update_keeps_the_lifetime_unless_it_gives_another(string caller, string settings) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1, settings);
        IPaxos paxos = caller == "app" ? cluster.StartApp() : cluster["a"];
        var (store, register) = (paxos.Registers, paxos.Register<int>("key"));
        await using var session = await store.OpenSessionAsync(Minute);
        await using var other = await store.OpenSessionAsync(Minute);
        var permanent = new RegisterOptions { Ttl = Timeout.InfiniteTimeSpan };
        (Func<ulong, Task> Write, int? Seconds, ulong? Session)[] writes =
        [
            (version => register.TryReplaceAsync(version, 2), 55, session.Id),
            (_ => register.UpdateAsync(old => old + 1), 55, session.Id),
            (_ => register.UpdateAsync(old => old + 1, new() { FencingToken = 7 }), 55, session.Id),
            (version => new CompareAndSet<int>("key", version, 2).RunAsync(paxos, default), 55, session.Id),
            (_ => register.UpdateAsync(old => old + 1, new() { Ttl = 2 * Minute }), 120, session.Id),
            (_ => register.UpdateAsync(old => old + 1, new() { Session = other.Id }), 55, other.Id),
            (_ => register.UpdateAsync(old => old + 1, permanent), null, null),
            (_ => register.UpdateAsync(old => old + 1, permanent with { Session = other.Id }), null, other.Id),
            (version => register.UpdateAsync(old => old + 1, permanent with { IdempotencyKey = $"{version}" }), null, null),
            (_ => new Decorator<int>(register).UpdateAsync(old => old + 1, permanent), null, null),
            (version => new CompareAndSet<int>("key", version, 2) { Options = permanent }.RunAsync(paxos, default), null, null),
            (_ => SetAsync((permanent.Ttl, null)), null, null),
            (_ => SetAsync((permanent.Ttl, other.Id)), null, other.Id),
            (_ => SetAsync((permanent.Ttl, null), (null, null)), null, null),
            (_ => SetAsync((permanent.Ttl, null), (2 * Minute, null), (null, null)), 120, null),
            (_ => SetAsync((2 * Minute, other.Id), (permanent.Ttl, null)), null, null),
            (_ => SetAsync((2 * Minute, null), (null, null)), 120, session.Id),
            (version => register.PutAsync(2, new() { Condition = new(version) }), null, null),
            (_ => register.WriteAsync(2), null, null),
        ];

        foreach (var (write, seconds, owner) in writes)
        {
            var first = await register.PutAsync(1, new() { Ttl = Minute, Session = session.Id });
            await VirtualTime.DelayAsync(TimeSpan.FromSeconds(5));
            await write(first!.Version);

            var item = (await store.ReadAsync("key"))!;
            Assert.Equal(((byte)'2', seconds, owner), (item.Value.Span[0], (int?)SecondsOf(item), item.Session));
        }

        Task SetAsync(params (TimeSpan? Ttl, ulong? Session)[] lifetimes) => store.TransactAsync(async tx =>
        {
            await tx.GetAsync(register);
            foreach (var (ttl, owner) in lifetimes)
                tx.Set(register, 2, ttl, owner);
        });
    });

    [Fact]
    public Task A_retry_gets_the_first_result() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
        var session = await ((ReplicatedRegisters)cluster["a"].Registers).CreateSessionAsync(timeoutMs: 3_600_000, default);
        var calls = new List<(CompareAndSet<int> Call, GatewayReply Reply)>();
        RegisterOptions[] lifetimes = [default, new() { Ttl = 10 * Minute }, new() { Session = session }];
        foreach (var (index, options) in lifetimes.Index())
        {
            var version = (await cluster["a"].Register<int>($"{index}").PutAsync(1, options))!.Version;
            foreach (var expected in (ulong[])[version + 100, version])
            {
                var call = new CompareAndSet<int>($"{index}", expected, 2) { Options = new() { IdempotencyKey = $"{index}/{expected}" } };
                calls.Add((call, await call.RunAsync(cluster["a"], default)));
            }
        }
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(5));

        Assert.Equal(3, calls.Count(first => first.Reply is PutSuccess));
        foreach (var (call, reply) in calls)
            Assert.Equal(reply, await call.RunAsync(cluster["a"], default));
        await Assert.ThrowsAsync<KeyConflictException>(() => (calls[1].Call with { Value = 3 }).RunAsync(cluster["a"], default));
    });

    [Fact]
    public Task An_update_never_detaches_the_key_of_another_user() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
        var session = await As("ann").CreateSessionAsync(timeoutMs: 3_600_000, default);
        var first = await As("ann").Register<int>("a/key").PutAsync(1, new() { Session = session });

        Assert.NotNull(await As("bob").Register<int>("a/key").TryReplaceAsync(first!.Version, 2));

        Assert.Equal(session, (await As("ann").ReadAsync("a/key"))!.Session);
        Assert.Equal(1, await As("ann").CloseSessionAsync(session, idempotencyKey: null, default));

        ReplicatedRegisters As(string name) => new(
            ((ReplicatedRegisters)cluster["a"].Registers).Calls,
            command => RegisterAccess.Authorize(new User { Name = name, Write = ["a/"] }, command));
    });

    [Fact]
    public Task A_key_that_ends_between_the_read_and_the_write_fails_the_condition() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
        var store = (ReplicatedRegisters)cluster["a"].Registers;
        var session = await store.CreateSessionAsync(timeoutMs: 3_600_000, default);
        var first = await store.Register<int>("key").PutAsync(1, new() { Session = session });
        Task<long>? closed = null;
        var overtaken = new ReplicatedRegisters(store.Calls, command =>
        {
            closed ??= store.CloseSessionAsync(session, idempotencyKey: null, default);
            return command;
        });

        Assert.Null(await overtaken.Register<int>("key").TryReplaceAsync(first!.Version, 2));
        Assert.Equal(1, await closed!);
    });

    [Fact]
    public Task An_update_through_a_decorator_keeps_the_lifetime_and_the_properties() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
        await cluster["a"].Register<string>("key").PutAsync("""{"Count":0,"More":1}""", new() { Ttl = Minute });
        var register = cluster["a"].Register<Counter>("key");

        foreach (var each in (IRegister<Counter>[])[register, register, new Decorator<Counter>(register)])
            await each.UpdateAsync(old => new Counter(old!.Count + 1));

        Assert.Equal("""{"Count":3,"More":1}""", (await cluster["a"].Register<string>("key").ReadAsync())!.Value);
        await VirtualTime.DelayAsync(2 * Minute);
        Assert.Null(await register.ReadAsync());
    });

    private static double? SecondsOf(RegisterItem item) => item.Ttl is { } ttl ? Math.Round(ttl.TotalSeconds) : null;

    private sealed record Counter(int Count);

    private sealed class Decorator<T>(IRegister<T> real) : IRegister<T>
    {
        public string Key => real.Key;

        public Task<Versioned<T>?> ReadAsync(CancellationToken ct = default) => real.ReadAsync(ct);

        public Task<Versioned<T>?> PutAsync(T value, RegisterOptions options, CancellationToken ct) => real.PutAsync(value, options, ct);

        public Task<Versioned<T>> WriteAsync(T value, CancellationToken ct) => throw new NotSupportedException();

        public Task<Versioned<T>?> TryReplaceAsync(ulong version, T value, CancellationToken ct) => throw new NotSupportedException();

        public Task<bool> DeleteAsync(ulong? version, CancellationToken ct) => throw new NotSupportedException();

        public Task<bool> RemoveAsync(RegisterOptions options, CancellationToken ct) => throw new NotSupportedException();

        public IAsyncEnumerable<Change<T>> WatchAsync(WatchPosition? after, WatchOptions options, CancellationToken ct) =>
            throw new NotSupportedException();
    }
}
