using Paxos.Actors.Exceptions;
using Paxos.Actors.Reception;
using Paxos.Actors.Registers;
using Paxos.Actors.Users;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

public sealed class TypedTransactionsSpec
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);
    private static readonly RegisterOptions Once = new() { IdempotencyKey = "once" };

    [Theory]
    [InlineData("a")]
    [InlineData("app")]
    public Task The_function_sees_its_own_writes_and_keeps_what_it_has_read(string caller) => RunAsync(caller, "", async store =>
    {
        await using var session = await store.OpenSessionAsync(Minute);
        string[] keys = ["read", "blind", "deleted"];
        foreach (var key in keys)
            await store.Register<string>(key).PutAsync("""{"Count":1,"More":1}""", new() { Ttl = Minute, Session = session.Id });
        TypedTransaction? escaped = null;

        var seen = await store.TransactAsync(async tx =>
        {
            escaped = tx;
            await Task.WhenAll(tx.GetAsync<Counter>("read"), tx.GetAsync<Counter>("deleted"));
            tx.Delete("deleted");
            var gone = await tx.GetAsync<Counter>("deleted");
            foreach (var key in keys)
                tx.Set(key, new Counter(2));
            return (gone, await tx.GetAsync<Counter>("read"), await tx.GetAsync<int?>("absent"));
        });

        Assert.Equal((null, new Counter(2), null), seen);
        foreach (var key in keys)
        {
            var (item, keeps) = ((await store.ReadAsync(key))!, key == "read");
            Assert.Equal(keeps ? """{"Count":2,"More":1}""" : """{"Count":2}""", (await store.Register<string>(key).ReadAsync())!.Value);
            Assert.Equal((keeps, keeps), (item.Ttl is not null, item.Session == session.Id));
        }
        Assert.Throws<InvalidOperationException>(() => escaped!.Set("late", 1));
    });

    [Fact]
    public Task A_change_of_an_own_write_keeps_its_lifetime_and_properties() => RunAsync("a", "", async store =>
    {
        await using var session = await store.OpenSessionAsync(Minute);

        await store.TransactAsync(async tx =>
        {
            tx.Set("x", """{"Count":1,"More":1}""", Minute, session.Id);
            tx.Set("x", new Counter((await tx.GetAsync<Counter>("x"))!.Count + 1));
        });

        var item = (await store.ReadAsync("x"))!;
        Assert.Equal("""{"Count":2,"More":1}""", (await store.Register<string>("x").ReadAsync())!.Value);
        Assert.Equal((true, session.Id), (item.Ttl is not null, item.Session));
    });

    [Fact]
    public Task A_function_that_would_lose_one_of_its_changes_is_refused() => RunAsync("app", "", async store =>
    {
        (string Cause, Func<TypedTransaction, Task> Function)[] mistakes =
        [
            ("during a read", async tx =>
            {
                await AddAsync(tx, "x");
                _ = AddAsync(tx, "y");
            }),
            ("sets it twice", async tx =>
            {
                var (from, to) = (await tx.GetAsync<int>("x"), await tx.GetAsync<int>("x"));
                tx.Set("x", from - 1);
                tx.Set("x", to + 1);
            }),
            ("sets it twice", tx => Task.WhenAll(AddAsync(tx, "x"), AddAsync(tx, "x"))),
            ("is a task", async tx => tx.Set("x", Task.FromResult(await tx.GetAsync<int>("y")))),
        ];

        foreach (var (cause, function) in mistakes)
        {
            var failure = await Assert.ThrowsAnyAsync<SystemException>(() => store.TransactAsync(function));
            Assert.Contains(cause, failure.Message, StringComparison.Ordinal);
        }

        Assert.Empty((await store.RangeAsync("")).Items);

        static async Task AddAsync(TypedTransaction tx, string key) => tx.Set(key, await tx.GetAsync<int>(key) + 1);
    });

    [Theory]
    [InlineData("returns")]
    [InlineData("throws")]
    [InlineData("writes")]
    [InlineData("writes too much")]
    public Task Nothing_from_inconsistent_reads_reaches_the_caller(string outcome) => RunAsync("a", "", async store =>
    {
        var (runs, one) = (0, "1"u8.ToArray());

        var difference = await store.TransactAsync(async tx =>
        {
            var first = await tx.GetAsync<int>("x");
            if (++runs == 1)
                await store.TransactAsync(new() { Then = [RegisterStep.Put("x", one), RegisterStep.Put("y", one)] });
            var found = await tx.GetAsync<int>("y") - first;
            if (found != 0 && outcome.StartsWith("writes", StringComparison.Ordinal))
                tx.Set("z", new byte[outcome == "writes" ? 1 : IRegisterStore.MaxValueBytes + 1]);
            return found != 0 && outcome == "throws" ? throw new InvalidOperationException() : found;
        }, maxAttempts: 1);

        Assert.Equal((0, 2), (difference, runs));
        Assert.Null(await store.ReadAsync("z"));
    });

    [Fact]
    public Task A_transaction_that_always_loses_is_contended_and_leaves_its_key_free() => RunAsync("a", "", async store =>
    {
        var runs = 0;

        var failure = await Assert.ThrowsAsync<NotAppliedException>(() => store.TransactAsync(async tx =>
        {
            tx.Set("x", await tx.GetAsync<int>("x") + 100);
            await store.Register<int>("x").WriteAsync(++runs);
        }, Once, maxAttempts: 3));

        Assert.Equal((NotAppliedReason.Contended, 4), (failure.Reason, runs));
        Assert.Equal(5, await IncrementAsync(store, Once));
    });

    [Theory]
    [InlineData("a", "")]
    [InlineData("a", "paxos.registers.groups = 4")]
    [InlineData("app", "paxos.registers.groups = 4")]
    public Task A_repeated_call_was_applied_before_whatever_its_function_does(string caller, string settings) =>
        RunAsync(caller, settings, async store =>
        {
            var register = store.Register<int>("x");
            Func<Task>[] failing =
            [
                () => store.TransactAsync(async tx => throw new InvalidOperationException($"{await tx.GetAsync<int>("x")}"), Once),
                () => store.TransactAsync(_ => throw new InvalidOperationException(), Once),
                () => register.UpdateAsync(_ => throw new InvalidOperationException(), Once),
            ];
            Func<Task>[] others =
            [
                () => IncrementAsync(store, Once),
                () => register.UpdateAsync(old => old + 1, Once),
                () => store.TransactAsync(tx => tx.GetAsync<int>("x"), Once),
                () => store.TransactAsync(tx => Task.WhenAll(Enumerable.Range(0, 20).Select(key => tx.GetAsync<int>($"{key}"))), Once),
                () => store.Register<byte[]>("x").UpdateAsync(_ => new byte[IRegisterStore.MaxValueBytes + 1], Once),
            ];
            foreach (var call in failing)
                await Assert.ThrowsAsync<InvalidOperationException>(call);
            Assert.Equal(0, await store.TransactAsync(tx => tx.GetAsync<int>("x"), Once));

            Assert.Equal(1, await IncrementAsync(store, Once));

            foreach (var call in failing.Concat(others))
                await Assert.ThrowsAsync<AlreadyAppliedException>(call);
            await Assert.ThrowsAsync<KeyConflictException>(() => register.PutAsync(7, Once));
            Assert.Equal(1, (await register.ReadAsync())!.Value);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Updates_with_keys_are_applied_once_and_keep_the_rest(bool isQueued) => RunAsync("a", "", async store =>
    {
        await store.Register<string>("x").PutAsync("""{"Count":0,"More":1}""", new() { Ttl = Minute });
        var register = (isQueued ? store : new ReplicatedRegisters(store.Calls)).Register<Counter>("x");

        var written = await Task.WhenAll(Enumerable.Range(0, 5).Select(UpdateAsync));

        await Assert.ThrowsAsync<AlreadyAppliedException>(() => UpdateAsync(3));
        Assert.Equal(written.MaxBy(each => each.Version), await register.ReadAsync());
        Assert.Equal("""{"Count":5,"More":1}""", (await store.Register<string>("x").ReadAsync())!.Value);
        Assert.NotNull((await store.ReadAsync("x"))!.Ttl);

        Task<Versioned<Counter>> UpdateAsync(int number) =>
            register.UpdateAsync(old => new Counter(old!.Count + 1), new() { IdempotencyKey = $"{number}" });
    });

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 0)]
    [InlineData(true, 2)]
    [InlineData(true, int.MaxValue)]
    public Task The_library_settles_an_unknown_outcome_while_time_remains(bool isApplied, int refusals) => RunAsync("a", "", async store =>
    {
        var copies = 0;
        var shaky = new ReplicatedRegisters(store.Calls, command =>
        {
            if (++copies > 1)
                return copies - 1 > refusals ? command : throw new NotAppliedException(NotAppliedReason.NoQuorum, "No leader.");
            if (isApplied)
                _ = store.Calls.ApplyAsync(command, Once.IdempotencyKey, default);
            throw new OutcomeUnknownException("No answer.");
        });

        if (refusals == int.MaxValue)
            await Assert.ThrowsAsync<OutcomeUnknownException>(() => IncrementAsync(shaky, Once));
        else
            Assert.Equal((1, refusals + 2), (await IncrementAsync(shaky, Once), copies));
        Assert.Equal(1, (await store.Register<int>("x").ReadAsync())!.Value);
    });

    [Theory]
    [InlineData("a")]
    [InlineData("app")]
    public Task Under_rules_14_attempts_keep_lifetimes_and_take_idempotency_keys(string caller) =>
        RunAsync(caller, "paxos.log.newest-rules = 14", async store =>
        {
            await store.Register<int>("x").PutAsync(1, new() { Ttl = Minute });

            Assert.Equal(2, await IncrementAsync(store, Once));
            Assert.Equal(3, (await store.Register<int>("x").UpdateAsync(old => old + 1, new() { IdempotencyKey = "other" })).Value);

            await Assert.ThrowsAsync<AlreadyAppliedException>(() => IncrementAsync(store, Once));
            Assert.NotNull((await store.ReadAsync("x"))!.Ttl);
        });

    [Fact]
    public Task One_fence_key_stops_a_former_leader_on_every_key() => RunAsync("a", "", async store =>
    {
        await WriteAsync("jobs/1", token: 2);

        await Assert.ThrowsAsync<StaleFencingTokenException>(() => WriteAsync("jobs/2", token: 1));
        Assert.Null(await store.ReadAsync("jobs/2"));

        Task WriteAsync(string key, ulong token) => store.TransactAsync(async tx =>
        {
            tx.Set("fence", token);
            tx.Set(key, await tx.GetAsync<int>(key) + 1);
        }, new() { FencingToken = token });
    });

    [Theory]
    [InlineData("a")]
    [InlineData("app")]
    public Task Keys_in_several_groups_are_refused(string caller) => RunAsync(caller, "paxos.registers.groups = 4", async store =>
    {
        var failure = await Assert.ThrowsAsync<ArgumentException>(() => store.TransactAsync(async tx =>
        {
            for (var key = 0; key < 20; key++)
                tx.Set($"{key}", await tx.GetAsync<int>($"{key}") + 1);
        }));

        Assert.Contains("different groups", failure.Message, StringComparison.Ordinal);
        Assert.Empty((await store.RangeAsync("")).Items);
    });

    [Fact]
    public Task A_user_needs_the_permission_for_each_key() => RunAsync("a", "", async store =>
    {
        var user = new User { Name = "ann", Read = ["x"] };
        var restricted = new ReplicatedRegisters(store.Calls, command => RegisterAccess.Authorize(user, command));

        Assert.Equal(0, await restricted.TransactAsync(tx => tx.GetAsync<int>("x"), Once));
        var nobody = new ReplicatedRegisters(store.Calls, command => RegisterAccess.Authorize(new User { Name = "bob" }, command));
        Func<Task>[] forbidden =
        [
            () => IncrementAsync(restricted, Once),
            () => restricted.TransactAsync(tx => tx.GetAsync<int>("y")),
            () => nobody.TransactAsync(_ => Task.CompletedTask, Once),
        ];
        foreach (var call in forbidden)
            Assert.Equal(NotAppliedReason.Forbidden, (await Assert.ThrowsAsync<NotAppliedException>(call)).Reason);
    });

    [Fact]
    public Task Options_of_a_single_key_are_refused() => RunAsync("a", "", async store =>
    {
        RegisterOptions[] invalid =
            [new() { Ttl = Minute }, new() { Session = 1 }, new() { Condition = Condition.Absent }, new() { IdempotencyKey = "" }];
        foreach (var options in invalid)
            await Assert.ThrowsAsync<ArgumentException>(() => IncrementAsync(store, options));
    });

    private static Task<int> IncrementAsync(IRegisterStore store, RegisterOptions options = default) => store.TransactAsync(async tx =>
    {
        tx.Set("x", await tx.GetAsync<int>("x") + 1);
        return await tx.GetAsync<int>("x");
    }, options);

    private static Task RunAsync(string caller, string settings, Func<ReplicatedRegisters, Task> test) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1, settings);
        IPaxos paxos = caller == "app" ? cluster.StartApp() : cluster["a"];
        await test((ReplicatedRegisters)paxos.Registers);
    });

    private sealed record Counter(int Count);
}
