using Paxos.Protocol.Membership;

namespace Paxos.Protocol.SingleDecree;

/// <summary>
/// The learner of all names. It is the only writer of the node's store, and replicates the stores of all voters. So it repairs lost
/// <see cref="Chosen"/> messages, and little is left to copy when the voters change.
/// </summary>
/// <remarks>
/// Invariant: no row and no position is passed on before a mark covers it, because a store that lost rows would reuse their positions.
/// Each commit is followed by its mark, so the <see cref="Outbox"/> enforces this.
/// </remarks>
/// <param name="isUp">Returns false for a node that is down. It affects only the speed.</param>
/// <param name="burstPages">The maximum number of pages that answer one request.</param>
internal sealed class StoreLearner(Member self, IChosenStore store, int pageBytes, Predicate<NodeId> isUp, int burstPages = 1)
{
    // The ranges add at most this fraction to a page.
    private const int RangesDivisor = 8;

    private readonly BurstSize bursts = new(burstPages);
    private readonly SortedDictionary<NodeId, Announced> announced = [];

    // For each source, the page of a move that waits for rows.
    private readonly SortedDictionary<NodeId, CopiesArrived> awaited = [];
    private ulong marked;

    // The rows after this position were asked for before the rows up to it had arrived.
    private Cursor? askedAhead;

    // A page of names began with a row that this store lacks. Heartbeats ask for values until a page adds no row, or is its source's last.
    private bool lacksRows;

    /// <summary>True: a heartbeat makes the learner ask for names, and only a missing row makes it ask for values.</summary>
    public bool ComparesNames { private get; init; }

    /// <summary>Returns a chosen value that waits for <see cref="Learn"/>, or null. It affects only the speed.</summary>
    public Func<string, Value?> Unstored { private get; init; } = _ => null;

    /// <summary>Returns the <see cref="RoundTrip.Ms"/> to a node. It affects only the speed.</summary>
    public Func<NodeId, ulong> RoundTripMs { private get; init; } = _ => 0;

    /// <summary>For each source whose ranges are copied ahead of its rows, their last position. It is kept only in memory.</summary>
    public EquatableArray<Cursor> RangeCursors { get; set; }

    public void Recover(Event @event)
    {
        if (@event is StoreMarked mark)
            marked = Math.Max(marked, mark.Through);
    }

    /// <summary>The journal is read, and the store is synced. The acceptor may start after the first <see cref="RowsMarked"/>.</summary>
    public void Start(Effects effects)
    {
        if (store.State.Head < marked)
            effects.Tell(new RowsLost(store.State.Head, marked));
        else
            Mark([], effects);
    }

    /// <summary>Returns true if the store is more than one heartbeat behind a quorum of the voters. A move would then be slow.</summary>
    public bool Lags(Configuration configuration) => !configuration.HasQuorum(voter => voter == self
        || (announced.TryGetValue(voter.Id, out var last) && last.Source == voter && store.State.CursorOf(voter) >= last.Before));

    /// <summary>
    /// Returns false while a new member catches up. Its store then remains a copy, which the others need not read when it gets a vote.
    /// </summary>
    public bool WantsValues(Configuration configuration) =>
        configuration.Voters.Contains(self) || !store.State.IsCopy || !Lags(configuration);

    /// <summary>Stores values that are chosen.</summary>
    public void Learn(IReadOnlyList<ChosenRow> rows, Effects effects)
    {
        var absent = FillHoles(rows);
        if (absent.Count > 0)
            store.Append(absent, store.State.Add(absent.Count));
        Mark(rows, effects);
    }

    /// <summary>Stores ranges. The rows that they cover may be deleted only after the mark.</summary>
    public void Retire(RetiredRanges ranges, Effects effects)
    {
        if (store.State.Retire(ranges) is var next && next.Head == store.State.Head)
            return;
        store.Append([], next);
        Mark([], effects);
    }

    /// <summary>Stores only the ranges of a page, and asks for the next ones if the source has more.</summary>
    public void TakeRanges(Rows page, Effects effects)
    {
        Retire(page.State.Retired, effects);
        if (!Continues(page) || page.RangesThrough <= RangesThrough(page.Source))
            return;
        var others = RangeCursors.Where(cursor => cursor.Source.Id != page.Source.Id);
        RangeCursors = new([.. others.Append(new Cursor(page.Source, page.RangesThrough)).OrderBy(cursor => cursor.Source.Id)]);
        if (page.HasMoreRanges)
            Fetch(page.Source, effects);
    }

    /// <summary>A voter's heartbeat has its marked position. Heartbeats also repeat the requests that were lost.</summary>
    public void Hear(Member voter, ulong head, Effects effects)
    {
        var last = announced.GetValueOrDefault(voter.Id) is { } known && known.Source == voter ? known : null;
        var cursor = store.State.CursorOf(voter);
        var isStalled = cursor == last?.Cursor && cursor < last.Head;
        announced[voter.Id] = new Announced(voter, last?.Head ?? head, head, cursor, isStalled);
        if (isStalled && askedAhead?.Source == voter)
        {
            askedAhead = null;
            bursts.OnTimeout();
        }
        if (cursor < head)
            Fetch(voter, effects, wantsNames: ComparesNames && !lacksRows);
    }

    /// <summary>Reports the page as taken when the store has the rows that its source had. Call it again to repeat the request.</summary>
    public void Await(CopiesArrived page, Effects effects)
    {
        awaited[page.Source.Id] = page;
        ReportTaken(effects);
        if (awaited.ContainsKey(page.Source.Id))
            Fetch(page.Source, effects);
    }

    public void On(NodeId from, Message message, Effects effects, Now now = default)
    {
        switch (message)
        {
            case StoreRange m:
                Retire(RetiredRanges.Of(m.Range), effects);
                effects.Tell(new RangeMarked(from, m.Id));
                break;
            case FetchRows m:
                SendPages(from, m, effects);
                break;
            case Rows m when m.Source.Id == from && Continues(m):
                On(m, now, effects);
                break;
        }
    }

    // A request for a hole gets no answer, because an empty page would cause the same request at once.
    private void SendPages(NodeId to, FetchRows request, Effects effects)
    {
        var (pages, known) = (new List<Rows>(), request.RangesAfter);
        var part = store.State.Retired.After(Math.Max(request.After, known), Math.Min(pageBytes / RangesDivisor, RetiredRanges.PartBytes));
        var empty = new Rows(self, request.After, Items: default, store.State with { Retired = part.Ranges })
        {
            RangesAfter = known,
            RangesThrough = part.Through,
            HasMoreRanges = part.HasMore,
        };
        if (part.HasMore)
            pages.Add(empty);
        var morePages = Math.Clamp(request.MorePages, 0, burstPages - 1);
        for (var after = request.After; !part.HasMore && after < store.State.Head && pages.Count <= morePages;)
        {
            if (request.WantsNames && store.NamesAfter(after, pageBytes) is [_, ..] names)
            {
                pages.Add(empty with { After = after, Names = new([.. names]) });
                after = pages[^1].End;
                continue;
            }
            var (rows, end) = store.ReadAfter(after, pageBytes);
            if (end == after)
                break;
            pages.Add(empty with { After = after, Items = new([.. rows]), Skipped = end - after - (ulong)rows.Count });
            after = end;
        }
        for (var i = 0; i < pages.Count; i++)
            effects.Send(to, pages[i] with { Burst = Burst.Of(i, pages.Count, pages[^1].End) });
    }

    // A page that begins after the cursor would leave a gap. Of two answers to a repeated request, only one causes the next request.
    private bool Continues(Rows page) => page.After == store.State.CursorOf(page.Source) && page.RangesAfter <= RangesThrough(page.Source);

    // The position up to which this store has the ranges of the source.
    private ulong RangesThrough(Member source) => Math.Max(store.State.CursorOf(source), RangeCursorOf(source));

    private ulong RangeCursorOf(Member source) => RangeCursors.FirstOrDefault(cursor => cursor.Source == source).Position;

    private void On(Rows page, Now now, Effects effects)
    {
        // The ranges come before the cursor. Otherwise this store could have neither a deleted row nor the range that stands for it.
        TakeRanges(page, effects);
        if (page.HasMoreRanges)
            return;
        IReadOnlyList<ChosenRow>? items = page.Items;
        if (page.Names.Count > 0)
            (page, items) = KnownPart(page);
        if (items is null)
        {
            lacksRows = true;
            Fetch(page.Source, effects);
            return;
        }
        var absent = FillHoles(items);
        lacksRows &= page.Names.Count > 0 || (absent.Count > 0 && page.End < page.State.Head);
        var reached = new Cursor(page.Source, page.End);
        var before = store.State;
        store.Append(absent, Infer(before.AddCopies(absent.Count, reached).Advance(reached), page.Source, page.State));
        RangeCursors = new([.. RangeCursors.Where(cursor => cursor.Position > store.State.CursorOf(cursor.Source))]);
        Mark(absent, effects);
        ReportTaken(effects);
        bursts.OnPage(page.End, page.Burst, RoundTripMs(page.Source.Id), now);

        var waiting = awaited.Values.Select(wanted => wanted.Source).ToList();
        foreach (var source in waiting.Where(source => store.State.CursorOf(source) != before.CursorOf(source)))
            Continue(source, page, now, effects);
        if (NextSource() is { } next && !waiting.Contains(next) && (next == page.Source || !IsBehind(page.Source)))
            Continue(next, page, now, effects);
    }

    // Returns the page up to the first row that this node lacks, and the rows in it that are not stored yet. Null: it lacks the first row.
    private (Rows Page, List<ChosenRow>? Unstored) KnownPart(Rows page)
    {
        var (unstored, known) = (new List<ChosenRow>(), 0);
        foreach (var name in page.Names.AsSpan())
        {
            if (Unstored(name.Name) is { } value && RowName.DigestOf(value) == name.Digest)
                unstored.Add(new ChosenRow(name.Name, value));
            else if (!store.State.Retired.Covers(name.Name) && !store.Has(name))
                break;
            known++;
        }
        if (known == page.Names.Count)
            return (page, unstored);
        // The later pages of the burst do not continue at the cursor.
        askedAhead = null;
        return (page with { Names = new([.. page.Names.Take(known)]), Burst = default }, known > 0 ? unstored : null);
    }

    // Asks the source for its next rows, unless they are on their way.
    private void Continue(Member source, Rows page, Now now, Effects effects)
    {
        var after = store.State.CursorOf(source);
        if (source == page.Source && after == page.End && page.Burst != default)
        {
            var end = new Cursor(source, page.Burst.End);
            if (page.Burst.IsFirst && end.Position < page.State.Head)
                (askedAhead, after) = (end, end.Position);
            else if (after < end.Position || askedAhead == end)
                return;
        }
        Fetch(source, after, bursts.Ask(now) - 1, wantsNames: page.Names.Count > 0 && !lacksRows, effects);
    }

    // All stores have about the same rows. These two rules save a new member from reading each store, and the others from reading its own.
    private StoreState Infer(StoreState own, Member source, StoreState theirs)
    {
        if (theirs.CopiedFrom.All(origin => origin.Source == self || own.CursorOf(origin.Source) >= origin.Position))
            own = own.Advance(new Cursor(source, theirs.CopiedThrough));
        if (own.CursorOf(source) < theirs.Head)
            return own;
        // This store has every row of the source, so it also has what the source has replicated.
        return theirs.Cursors.Where(cursor => cursor.Source != self).Aggregate(own, (state, cursor) => state.Advance(cursor));
    }

    // Only one source is read at full speed, because its end moves the other cursors too. A stalled source may wait at a hole.
    private Member? NextSource() => announced.Values
        .Where(last => IsBehind(last.Source) && isUp(last.Source.Id))
        .Where(last => !last.IsStalled || store.State.CursorOf(last.Source) > last.Cursor)
        .MaxBy(last => store.State.CursorOf(last.Source))?.Source;

    private bool IsBehind(Member source) => announced.TryGetValue(source.Id, out var last) && store.State.CursorOf(last.Source) < last.Head;

    private void Fetch(Member source, Effects effects, bool wantsNames = false) =>
        Fetch(source, store.State.CursorOf(source), morePages: 0, wantsNames, effects);

    private void Fetch(Member source, ulong after, int morePages, bool wantsNames, Effects effects) => effects.SendNow(
        source.Id, new FetchRows(after) { MorePages = morePages, RangesAfter = RangeCursorOf(source), WantsNames = wantsNames });

    private void ReportTaken(Effects effects)
    {
        foreach (var page in awaited.Values.Where(page => store.State.CursorOf(page.Source) >= page.StoredThrough).ToList())
        {
            awaited.Remove(page.Source.Id);
            effects.Tell(new RowsTaken(page));
        }
    }

    // Returns the rows that the store lacks, and has not retired.
    private List<ChosenRow> FillHoles(IReadOnlyList<ChosenRow> rows)
    {
        var (absent, repairs) = (new List<ChosenRow>(), new List<ChosenRow>());
        var added = new Dictionary<string, Value>(StringComparer.Ordinal);
        foreach (var row in rows.Where(row => !store.State.Retired.Covers(row.Name)))
        {
            var presence = store.Compare(row);
            if (presence == Presence.Same)
                continue;
            if (presence != Presence.Different && added.TryAdd(row.Name, row.Value))
                (presence == Presence.Hole ? repairs : absent).Add(row);
            else if (presence == Presence.Different || added[row.Name] != row.Value)
                throw new InvariantException(Assertion.Agreement, $"Two values are chosen for the name '{row.Name}'.");
        }
        if (repairs.Count > 0)
            store.Fill(repairs);
        return absent;
    }

    private void Mark(IReadOnlyList<ChosenRow> rows, Effects effects)
    {
        if (store.State.Head > marked)
        {
            marked = store.State.Head;
            effects.Persist(new StoreMarked(marked));
        }
        effects.Tell(new RowsMarked(marked, new([.. rows]), store.State.Retired));
    }

    /// <param name="Before">The position in the previous heartbeat.</param>
    /// <param name="Cursor">This store's cursor for the source when the heartbeat arrived.</param>
    /// <param name="IsStalled">True if the request of the previous heartbeat has had no answer.</param>
    private sealed record Announced(Member Source, ulong Before, ulong Head, ulong Cursor, bool IsStalled);
}
