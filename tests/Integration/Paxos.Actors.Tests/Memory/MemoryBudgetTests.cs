using Akka.Configuration;
using Paxos.Actors.Settings;
using Paxos.Actors.State;
using Paxos.Protocol;

namespace Paxos.Actors.Tests.Memory;

public sealed class MemoryBudgetTests
{
    private const long MiB = 1024 * 1024;

    [Theory]
    [InlineData(128)]
    [InlineData(384)]
    [InlineData(1536)]
    [InlineData(65_536)]
    public void The_shares_fit_into_the_memory_together(long mebibytes)
    {
        var budget = new MemoryBudget(mebibytes * MiB);
        var all = budget.StateBytes + budget.KeyBytes + budget.ReserveBytes + Enum.GetValues<MemoryShare>().Sum(budget.Of);
        Assert.InRange(all, budget.TotalBytes - 100, budget.TotalBytes);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(16)]
    [InlineData(10_000)]
    public void The_limits_of_all_groups_fit_into_their_shares(int count)
    {
        var settings = Read("memory-bytes = 384MiB");
        var (budget, limits) = (settings.Buffers.Budget, settings.Log.Limits);
        var groups = Groups(count);
        var memory = new GroupsMemory(limits, groups);
        var ofBatches = groups.Select(group => memory.OfBatches(group, budget)).ToList();
        Assert.InRange(ofBatches.Sum(each => each.KeyBytes), 1, budget.KeyBytes + budget.Of(MemoryShare.ServiceKeys));
        Assert.InRange(ofBatches.Sum(each => each.ResultBytes), 1, budget.Of(MemoryShare.SessionResults));
        Assert.InRange(memory.HistoryBytes * groups.Length, 1, budget.Of(MemoryShare.WatchHistory));
        Assert.Equal(budget.Of(MemoryShare.Logs), limits.LogBytes(groups.Length));
    }

    // In a container with 4 GiB, the heap has 3 GiB.
    [Theory]
    [InlineData(1)]
    [InlineData(16)]
    [InlineData(256)]
    public void With_4_GiB_any_group_has_room_for_1000_keys_a_second_and_all_groups_stay_within_the_share(int count)
    {
        var settings = Read("memory-bytes = 3GiB");
        var (budget, groups) = (settings.Buffers.Budget, Groups(count));
        var memory = new GroupsMemory(settings.Log.Limits, groups);
        Assert.All(groups, group => Assert.InRange(memory.OfKeys(group, budget).Capacity, 4_000_000, long.MaxValue));
        var bytes = 0L;
        foreach (var group in groups.Take(count))
        {
            var (resultBytes, capacity) = memory.OfKeys(group, budget);
            Assert.InRange(capacity, 1_000_000 / groups.Length, long.MaxValue);
            memory.PublishUserKeys(group, capacity);
            bytes += resultBytes + (capacity * Protocol.Log.KeyHashes.BytesPerKey);
        }
        Assert.InRange(bytes, 1, budget.KeyBytes);
    }

    [Fact]
    public void A_small_node_with_one_group_keeps_its_quota_and_its_idempotency_window()
    {
        var settings = Read("memory-bytes = 256MiB");
        Assert.Equal(32 * MiB, settings.QuotaBytes);
        Assert.Equal(
            64 * MiB, new GroupsMemory(settings.Log.Limits, Groups(1)).OfBatches(GroupId.Default, settings.Buffers.Budget).KeyBytes);
    }

    [Fact]
    public void Explicit_settings_apply_to_each_group_as_they_are()
    {
        var settings = Read("""
            memory-bytes = 384MiB
            log.idempotency-max-bytes = 67108864
            log.session-results-bytes = 20MiB
            log.watch-history-bytes = 30MiB
            log.snapshot-every-bytes = 40MiB
            log.catch-up-bytes = 100MiB
            log.queue-bytes = 50MiB
            limits.nodes.max-reply-bytes = 40MiB
            limits.nodes.max-queued-bytes = 100MiB
            """);
        var (limits, memory) = (settings.Log.Limits, new GroupsMemory(settings.Log.Limits, Groups(16)));
        Assert.Equal((64 * MiB, 20 * MiB), memory.OfBatches(GroupId.Default, settings.Buffers.Budget));
        Assert.Equal((30 * MiB, long.MaxValue), (settings.Log.WatchHistoryBytes, memory.HistoryBytes));
        Assert.Equal((100 * MiB, long.MaxValue), (limits.CatchUpBytesOfGroup, limits.CatchUpBytesOfNode));
        Assert.Equal((50 * MiB, long.MaxValue), (limits.QueueBytesOfGroup, limits.QueueBytesOfNode));
        Assert.True(limits.LogBytes(16) / 2 > 16 * 2 * 40 * MiB);
        Assert.Equal((40 * MiB, null), (settings.Buffers.Replies.MaxBytes, settings.Buffers.Replies.Pool));
        Assert.Equal(384 * MiB / 16, settings.Buffers.QueuedForNode);
    }

    [Fact]
    public void Too_little_memory_is_reported()
    {
        Assert.Contains("paxos.memory-bytes", Assert.Single(Read("memory-bytes = 512").Warnings), StringComparison.Ordinal);
        Assert.Empty(Read("memory-bytes = 128MiB").Warnings);
    }

    [Fact]
    public void The_buffers_of_clients_are_full_when_their_common_share_is()
    {
        var settings = Read("memory-bytes = 384MiB");
        var (watcher, app, request) =
            (settings.Buffers.Watches.NewPart(), settings.Buffers.Replies.NewPart(), settings.HttpLimits.NewBuffer().NewPart());
        request.Set(MiB);
        watcher.Set(settings.Buffers.Watches.MaxBytes);
        Assert.False(request.IsFull);
        app.Set(settings.Buffers.Replies.MaxBytes);
        Assert.True(request.IsFull);
        watcher.Close();
        Assert.False(request.IsFull);
    }

    private static GroupId[] Groups(int ofRegisters) =>
    [
        GroupId.Default,
        .. Enumerable.Range(1, ofRegisters - 1).Select(number => new GroupId($"registers-{number}")),
        new(Leases.LeaseGroup.Name),
        new(Users.UserDirectory.Group),
        new("zookeeper"),
    ];

    private static PaxosSettings Read(string settings) => new(ConfigurationFactory.ParseString($"""
        node = a
        data-dir = unused
        members.a.address = "127.0.0.1:4053"
        {settings}
        """).WithFallback(PaxosExtension.DefaultConfig().GetConfig("paxos")));
}
