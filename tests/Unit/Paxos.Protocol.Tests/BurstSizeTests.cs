namespace Paxos.Protocol.Tests;

public sealed class BurstSizeTests
{
    [Fact]
    public void A_download_whose_bursts_all_fail_gets_further_each_time()
    {
        var size = new BurstSize(maxPages: 4);

        Assert.Equal([1, 33, 65, 129], Enumerable.Range(0, 4).Select(_ => PagesUntilTimeout()).ToList());
        for (var burst = 0; burst < 200; burst++)
            size.OnArrived(pages: 4, tookMs: 10, roundTripMs: 10);
        PagesUntilTimeout();
        Assert.Equal(33, PagesUntilTimeout());

        int PagesUntilTimeout()
        {
            var pages = 0;
            for (; size.Pages == 1; pages++)
                size.OnArrived(pages: 1, tookMs: 10, roundTripMs: 10);
            size.OnTimeout();
            return pages;
        }
    }
}
