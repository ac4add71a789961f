namespace Paxos.Protocol;

/// <summary>
/// Where a page stands among the pages that answer one request. The first page says where the last one ends, so the receiver can ask for
/// the next pages while these arrive. Default: the page is alone.
/// </summary>
/// <param name="End">Where the last page ends: its last slot, its last row, or the offset after its last byte.</param>
internal readonly record struct Burst(ulong End, bool IsFirst)
{
    /// <summary>Returns the burst of each of several pages.</summary>
    public static Burst Of(int page, int pages, ulong end) => pages > 1 ? new Burst(end, IsFirst: page == 0) : default;
}

/// <summary>
/// The number of pages that a node which catches up gets in one round trip. It grows until the pages wait for the link or for the
/// receiver, and shrinks before heartbeats wait too long behind them. Near a source, it is 1.
/// </summary>
/// <param name="maxPages">Twice as many pages may be in memory.</param>
internal sealed class BurstSize(int maxPages)
{
    // The time that a page takes beyond the round trip. A peer counts as silent after 500 ms.
    private const ulong GrowBelowMs = 100;
    private const ulong ShrinkAboveMs = 200;

    // A link that reorders messages loses the rest of each burst, so single pages follow a timeout. Their number doubles each time,
    // because the download of a snapshot begins again, and would never get beyond a fixed number. Whole bursts lower it again.
    private const int MinPagesAfterTimeout = 32;
    private const int MaxPagesAfterTimeout = 1 << 20;

    private ulong askedMs;
    private int asked = 1;
    private int singlePages;
    private int pagesAfterTimeout = MinPagesAfterTimeout;

    // The request whose pages arrive now.
    private (ulong End, ulong AskedMs, int Pages)? arriving;

    public int Pages { get; private set; } = 1;

    /// <summary>How much longer than one page a burst may take before it counts as lost.</summary>
    public TimeSpan Patience => TimeSpan.FromMilliseconds(Pages > 1 ? 2 * ShrinkAboveMs : 0);

    /// <summary>Notes a request, and returns the number of pages to ask for.</summary>
    public int Ask(Now now)
    {
        askedMs = now.MonotonicMs;
        return asked = Pages;
    }

    /// <summary>A page that ends at this position is stored. Call this before the next <see cref="Ask"/>.</summary>
    public void OnPage(ulong end, Burst burst, ulong roundTripMs, Now now)
    {
        if (burst.IsFirst || burst == default)
            arriving = (Math.Max(end, burst.End), askedMs, asked);
        if (arriving is not { } request || end < request.End)
            return;
        arriving = null;
        OnArrived(request.Pages, now.MonotonicMs - request.AskedMs, roundTripMs);
    }

    /// <summary>So many pages have arrived, this long after they were asked for or sent.</summary>
    public void OnArrived(int pages, ulong tookMs, ulong roundTripMs)
    {
        pagesAfterTimeout = Math.Max(MinPagesAfterTimeout, pagesAfterTimeout - (pages - 1));
        if (roundTripMs == 0 || singlePages > 0)
            (Pages, singlePages) = (1, Math.Max(0, singlePages - 1));
        else if (tookMs < roundTripMs + GrowBelowMs)
            Pages = Math.Min(maxPages, Pages + pages);
        else if (tookMs > roundTripMs + ShrinkAboveMs)
            Pages = Math.Max(1, Pages - ((pages + 1) / 2));
    }

    public void OnTimeout()
    {
        if (Pages > 1)
            (singlePages, pagesAfterTimeout) = (pagesAfterTimeout, Math.Min(2 * pagesAfterTimeout, MaxPagesAfterTimeout));
        (Pages, arriving) = (1, null);
    }
}
