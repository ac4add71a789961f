using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

public sealed class TransactionsSpec
{
    private const string Grouped = "paxos.registers { groups = 3, group-segments = 1 }";

    private static readonly byte[] One = "1"u8.ToArray();
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);
    private static readonly string[] Spread = [.. Enumerable.Range(0, 12).Select(number => $"{number}/k")];

    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    public Task A_watcher_gets_whole_revisions_even_beyond_its_buffer(string protocol) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync($"{protocol}\npaxos.log.watch-buffer = 5");
        var (member, app) = (cluster["a"].Registers, cluster.StartApp().Registers);
        await using var ofKey = member.WatchBatchesAsync("k/7", isPrefix: false).GetAsyncEnumerator();
        await ofKey.MoveNextAsync();
        foreach (var keys in Enumerable.Range(0, 300).Chunk(100))
            await app.TransactAsync(new() { Then = [.. keys.Select(key => RegisterStep.Put($"k/{key}", One)), RegisterStep.Put("other", One)] });
        Assert.Equal(300, await app.DeletePrefixAsync("k/", "once"));
        Assert.Equal(300, await member.DeletePrefixAsync("k/", "once"));

        foreach (var kind in (RegisterEventKind[])[RegisterEventKind.Put, RegisterEventKind.Delete])
            Assert.Equal(kind, Assert.Single(await NextAsync(ofKey)).Kind);
        foreach (var store in (IRegisterStore[])[member, app])
        {
            await using var batches = store.WatchBatchesAsync("k/", isPrefix: true, after: WatchPosition.EndOf(0)).GetAsyncEnumerator();
            foreach (var count in (int[])[100, 100, 100, 300])
                Assert.Equal(count, (await NextAsync(batches)).DistinctBy(each => each.Key).Count());

            var interrupted = await store.WatchAsync("k/", isPrefix: true, after: WatchPosition.EndOf(0)).FirstAsync();
            var again = await store.WatchAsync("k/", isPrefix: true, WatchPosition.EndOf(interrupted.Revision)).FirstAsync();
            Assert.Equal((true, "k/0"), (interrupted.HasMore, again.Key));
        }
    });

    [Fact]
    public Task An_overloaded_node_still_renews_and_closes_sessions() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.log.max-in-flight = 1");
        var store = (ReplicatedRegisters)cluster["a"].Registers;
        var session = await store.CreateSessionAsync(10_000, default);
        var (first, refused, renewal) = (store.WriteAsync("k", One), store.WriteAsync("k", One), store.RenewSessionAsync(session, default));
        Assert.Equal(NotAppliedReason.Overloaded, (await Assert.ThrowsAsync<NotAppliedException>(() => refused)).Reason);
        await Task.WhenAll(first, renewal);
        await Task.WhenAll(store.WriteAsync("k", One), store.CloseSessionAsync(session, null, default));
    });

    [Theory]
    [InlineData("")]
    [InlineData("paxos.registers.groups = 3")]
    [Trait("Tier", "ci")]
    public Task Keys_outlive_a_failover_but_not_their_owner(string settings) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(settings);
        var app = cluster.StartApp().Registers;
        var session = await app.OpenSessionAsync(Timeout);
        await Task.WhenAll(Spread.Select(key => app.PutAsync(key, One, new() { Session = session.Id })));
        await cluster.CrashAsync(await cluster.LeaderAsync());
        await VirtualTime.DelayAsync(Timeout * 2);
        var member = cluster[cluster.Up[0]].Registers;
        Assert.Equal(Spread.Length, (await member.RangeAsync("")).Items.Count);

        await cluster.CrashAsync("app");
        await cluster.UntilAsync(async () => (await member.RangeAsync("")).Items.Count == 0, "the keys are gone");
        var ended = await Assert.ThrowsAsync<SessionExpiredException>(() => member.PutAsync("k", One, new() { Session = session.Id }));
        Assert.Equal(session.Id, ended.RegisterSession);
        await using (var own = await member.OpenSessionAsync(Timeout))
            await member.PutAsync("k", One, new() { Session = own.Id });
        Assert.Null(await member.ReadAsync("k"));
    });

    [Fact]
    public Task Atomicity_holds_for_each_group_and_the_layout_never_changes() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Grouped);
        foreach (var store in (IRegisterStore[])[cluster["a"].Registers, cluster.StartApp().Registers])
        {
            var apart = await Assert.ThrowsAsync<ArgumentException>(() => store.TransactAsync(new() { If = [.. Spread.Select(RegisterCheck.Absent)] }));
            Assert.Contains("different groups", apart.Message);
            await Assert.ThrowsAsync<ArgumentException>(() => store.OpenViewAsync<int>("orders"));
            await store.TransactAsync(new() { Then = [.. Spread.Select(key => RegisterStep.Put($"orders/{key}", One))] });
            await using var view = await store.OpenViewAsync<int>("orders/");
            Assert.Equal(Spread.Length, view.Current.Items.Count);
            await Task.WhenAll(Spread.Select(key => store.WriteAsync(key, One)));
            Assert.Equal(2 * Spread.Length, await store.DeletePrefixAsync(""));
        }

        cluster.Network.Lose(envelope => envelope.Group.ToString() == "registers-1");
        Assert.Contains("2 of 3 groups", (await Assert.ThrowsAsync<OutcomeUnknownException>(() => cluster["a"].Registers.DeletePrefixAsync(""))).Message);
        await cluster.CrashAsync("c");
        Assert.Contains("Set it to 1", Assert.Throws<PaxosConfigurationException>(() => cluster.Start("c", "paxos.registers.group-segments = 2")).Message);
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_restore_keeps_tokens_and_the_layout_and_lets_sessions_run_out() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Grouped, nodes: 1);
        var session = await cluster["a"].Registers.OpenSessionAsync(Timeout);
        await Task.WhenAll(Spread.Select(key => cluster["a"].Registers.PutAsync(key, One, new() { Session = session.Id, FencingToken = 5 })));
        var file = cluster.DirectoryOf("a") + ".backup";
        using (var backup = File.Create(file))
            await cluster["a"].BackupAsync(backup);
        await cluster.CrashAsync("a");
        cluster.Wipe("a");
        await cluster.RestoreAsync(file, "a");
        await cluster.Start("a").ReadyAsync();

        var store = cluster["a"].Registers;
        Assert.All(await Task.WhenAll(Spread.Select(key => store.ReadAsync(key))), Assert.NotNull);
        await Assert.ThrowsAsync<SessionExpiredException>(() => store.PutAsync("k", One, new() { Session = session.Id }));
        await cluster.UntilAsync(async () => (await store.RangeAsync("")).Items.Count == 0, "the keys are gone");
        Assert.Equal(5UL, (await Assert.ThrowsAsync<StaleFencingTokenException>(() => store.PutAsync(Spread[0], One, new() { FencingToken = 4 }))).Highest);
    });

    [Fact]
    public Task A_transaction_respects_the_quota() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.quota-bytes = 100000");
        var store = cluster["a"].Registers;
        await store.PutAsync("k", One, default);
        var large = new RegisterTransaction { Then = [RegisterStep.Delete("k"), RegisterStep.Put("large", new byte[200_000])] };
        Assert.Equal(NotAppliedReason.QuotaExceeded, (await Assert.ThrowsAsync<NotAppliedException>(() => store.TransactAsync(large))).Reason);
        Assert.Equal(1, await store.DeletePrefixAsync("k"));
    });

    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    [Trait("Tier", "ci")]
    public Task A_long_transaction_is_one_batch_and_survives_a_restart(string protocol) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(protocol);
        var app = cluster.StartApp().Registers;
        var longest = new RegisterTransaction { Then = [.. Enumerable.Range(0, 10_000).Select(key => RegisterStep.Put($"k/{key}", One))] };
        await using var batches = app.WatchBatchesAsync("k/", isPrefix: true).GetAsyncEnumerator();
        await batches.MoveNextAsync();

        Assert.Equal(10_000, (await app.TransactAsync(longest)).Results.Count);
        Assert.Equal(10_000, (await NextAsync(batches)).Count);
        await cluster.RestartAsync("a");
        await cluster.ReadyAsync();
        Assert.Equal(10_000, await cluster["a"].Registers.DeletePrefixAsync("k/"));
    });

    [Fact]
    public Task Reads_name_the_session_and_the_list_has_its_keys_of_all_groups() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Grouped);
        var (member, app) = (cluster["a"].Registers, cluster.StartApp().Registers);
        await using var session = await member.OpenSessionAsync(Timeout);
        await using var empty = await member.OpenSessionAsync(Timeout);
        foreach (var key in Spread)
            await member.PutAsync(key, One, new() { Session = session.Id });
        await member.WriteAsync("1/k", One);
        await member.DeletePrefixAsync("0/");

        foreach (var store in (IRegisterStore[])[member, app])
        {
            Assert.Equal(session.Id, (await store.ReadAsync("2/k"))!.Session);
            Assert.Equal([null, session.Id, session.Id], (await store.RangeAsync("1")).Items.Select(item => item.Session));
        }
        var calls = ((ReplicatedRegisters)member).Calls;
        var first = Assert.Single(await calls.ListSessionsAsync(after: 0, limit: 1, default));
        var second = Assert.Single(await calls.ListSessionsAsync(first.Session.Id, limit: 5, default));
        Assert.Equal(Spread[2..].Order(), (first.Session.Id == session.Id ? first : second).Keys.Order());
    });

    private static async Task<IReadOnlyList<RegisterEvent>> NextAsync(IAsyncEnumerator<RegisterBatch> batches)
    {
        while (await batches.MoveNextAsync() && batches.Current is { IsReset: false, Events: [] })
        {
        }
        Assert.False(batches.Current.IsReset);
        return batches.Current.Events;
    }
}
