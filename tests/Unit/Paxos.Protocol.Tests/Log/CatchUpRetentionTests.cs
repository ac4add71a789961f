using Paxos.Protocol.Log;

namespace Paxos.Protocol.Tests.Log;

public sealed class CatchUpRetentionTests
{
    private static readonly NodeId C = new("c");
    private readonly CatchUpRetention retention = new(maxBytes: 1_000_000);

    public CatchUpRetentionTests()
    {
        retention.OnSnapshot(100, bytes: 5_000_000);
        retention.OnServed(C, 100, At(0));
    }

    [Fact]
    public void The_log_stays_until_the_node_has_caught_up()
    {
        Assert.Equal(100UL, retention.KeepAfter(300, 5_500_000, At(50_000)));
        retention.OnReached(C, 200, applied: 300, At(50_000));
        Assert.Equal(200UL, retention.KeepAfter(400, 5_600_000, At(100_000)));
        retention.OnReached(C, 400, applied: 400, At(100_000));
        Assert.Equal(ulong.MaxValue, retention.KeepAfter(500, 5_700_000, At(100_000)));
    }

    [Theory]
    [InlineData(6_100_000, 0)]
    [InlineData(5_000_001, 60_001)]
    public void A_node_that_lacks_too_much_or_makes_no_progress_holds_nothing_back(long bytes, ulong nowMs) =>
        Assert.Equal(ulong.MaxValue, retention.KeepAfter(300, bytes, At(nowMs)));

    private static Now At(ulong ms) => new(ms, 0);
}
