namespace Paxos.Actors.Registers;

/// <summary>The callers that wait to update one key. It decides whose turn is next, and its owner synchronizes the calls.</summary>
/// <remarks>
/// <para>
/// The oldest caller is next, unless it is likely to give up soon. In an overloaded queue of callers with deadlines, each would otherwise
/// get its turn just before its deadline, and be canceled in flight. So while callers give up, the newest caller with a token goes first
/// (adaptive LIFO).
/// </para>
/// <para>Invariant: a caller without a token never overtakes, and is next as soon as it is the oldest.</para>
/// </remarks>
internal sealed class WaitingUpdates
{
    // A caller is at risk from 1/RiskFactor of the wait after which the last one gave up. After RiskFactor times the longest such wait,
    // it has shown that it has more patience, and gets its turn. So nobody waits forever.
    private const int RiskFactor = 2;

    private readonly LinkedList<Place> all = [];
    private readonly LinkedList<Place> withToken = [];

    // The last caller that has given up, and the most patient one of those that have done so lately.
    private GiveUp last;
    private GiveUp longest;

    public void Add(Place place)
    {
        place.InAll = all.AddLast(place);
        place.InWithToken = place.Cancellation.CanBeCanceled ? withToken.AddLast(place) : null;
    }

    /// <summary>Removes a caller if it is still waiting.</summary>
    public void Remove(Place place)
    {
        if (place.InAll is not null)
            all.Remove(place.InAll);
        if (place.InWithToken is not null)
            withToken.Remove(place.InWithToken);
        (place.InAll, place.InWithToken) = (null, null);
    }

    /// <summary>Notes that a caller was canceled, while it waited or in its turn.</summary>
    public void OnGaveUp(Place place, long nowMs)
    {
        last = new GiveUp(nowMs - place.EnteredAtMs, nowMs);
        if (last.WaitedMs >= longest.WaitedMs || !longest.IsRecent(nowMs))
            longest = last;
    }

    /// <summary>Removes and returns the caller whose turn is next, or null if nobody waits.</summary>
    public Place? TakeNext(long nowMs)
    {
        if (all.First?.Value is not { } oldest)
            return null;
        var next = IsAtRisk(oldest, nowMs) ? withToken.Last!.Value : oldest;
        Remove(next);
        return next;
    }

    private bool IsAtRisk(Place place, long nowMs)
    {
        var waitedMs = nowMs - place.EnteredAtMs;
        return place.InWithToken is not null
            && (last.IsRecent(nowMs) || longest.IsRecent(nowMs))
            && waitedMs >= last.WaitedMs / RiskFactor
            && waitedMs < longest.WaitedMs * RiskFactor;
    }

    private readonly record struct GiveUp(long WaitedMs, long AtMs)
    {
        public bool IsRecent(long nowMs) => nowMs - AtMs < RiskFactor * WaitedMs;
    }

    /// <summary>One caller of the key.</summary>
    public sealed class Place(long enteredAtMs, CancellationToken ct)
    {
        public long EnteredAtMs => enteredAtMs;

        public CancellationToken Cancellation => ct;

        /// <summary>Set when a caller that has waited gets its turn.</summary>
        public TaskCompletionSource HasTurn { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public LinkedListNode<Place>? InAll { get; set; }

        public LinkedListNode<Place>? InWithToken { get; set; }
    }
}
