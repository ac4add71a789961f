namespace Paxos.Protocol.Log;

/// <summary>The log's times before which some writes were applied, or 0 if there are no such writes.</summary>
/// <param name="AnyMs">For all of these writes.</param>
/// <param name="RepeatMs">For those of which a repeated copy was applied, and whose first copy may therefore still arrive.</param>
internal readonly record struct AppliedBefore(ulong AnyMs, ulong RepeatMs)
{
    public AppliedBefore With(AppliedBefore other) => new(Math.Max(AnyMs, other.AnyMs), Math.Max(RepeatMs, other.RepeatMs));

    /// <summary>Returns true if one of these writes may be another copy of this one.</summary>
    public bool MayInclude(Origin write) => (write.IsRepeat ? AnyMs : RepeatMs) > write.SinceMs;
}

/// <param name="Forgotten">The writes that the log had forgotten when this state began. Some may be this app's.</param>
/// <param name="Applied">The writes since then.</param>
internal sealed record AppState(
    UInt128 App, ulong EndedThrough, AppliedBefore Forgotten, AppliedBefore Applied, (ulong Number, Result Result)[] Results);

/// <summary>
/// The results of the writes with an <see cref="Origin"/>, until their app says that it waits for them no longer. Nothing opens, renews or
/// ends the state of an app, so it costs no round trip and no entry. Only the limit of memory removes it, the longest unused first.
/// </summary>
/// <remarks>
/// Invariant: at most one copy of a write is applied. A copy is refused if the log may have forgotten another one. That needs a repeated
/// copy, so no write is refused while no app changes its member, however many apps there are.
/// </remarks>
internal sealed class AppWrites
{
    // The memory of the objects for an app, and for a result without its value.
    private const int AppBytes = 256;
    private const int ResultBytes = 48;

    private const int SmallResultBytes = 64;

    // After this time without a write, an app gives way to the large results of others.
    private const ulong IdleMs = 60_000;

    private static readonly Result Superseded = new(ResultKind.Superseded, default);

    private readonly Dictionary<UInt128, LinkedListNode<Kept>> byApp = [];
    private readonly LinkedList<Kept> byUse = new();

    public long Bytes { get; private set; }

    public AppliedBefore Forgotten { get; set; }

    /// <summary>Returns null if the write must be applied. <see cref="Keep"/> then takes its result.</summary>
    public Result? Answer(Origin write)
    {
        if (!byApp.TryGetValue(write.App, out var node))
            return Forgotten.MayInclude(write) ? Superseded : null;
        var app = node.Value;
        End(app, write.EndedThrough);
        if (app.Find(write.Number) is >= 0 and var at)
            return app.Results[at].Result;
        return write.Number <= app.EndedThrough || app.Forgotten.MayInclude(write) ? Superseded : null;
    }

    /// <param name="maxBytes">Large results get half of this. Beyond it, the log keeps only that the write was applied.</param>
    public void Keep(Origin write, Result result, ulong timeMs, long maxBytes)
    {
        if (result.CountedBytes > SmallResultBytes)
        {
            while (Bytes + SizeOf(result) > maxBytes / 2 && byUse.First?.Value.Applied.AnyMs + IdleMs <= timeMs)
                ForgetOldest();
            if (Bytes + SizeOf(result) > maxBytes / 2)
                result = Superseded;
        }
        if (byApp.TryGetValue(write.App, out var node))
        {
            byUse.Remove(node);
            byUse.AddLast(node);
        }
        else
        {
            node = Add(new Kept(write.App, Forgotten) { EndedThrough = write.EndedThrough });
        }
        var app = node.Value;
        app.Applied = app.Applied.With(new AppliedBefore(timeMs + 1, write.IsRepeat ? timeMs + 1 : 0));
        app.Results.Insert(~app.Find(write.Number), (write.Number, result));
        Bytes += SizeOf(result);
        while (Bytes > maxBytes && byUse.Count > 0)
            ForgetOldest();
    }

    /// <summary>Keeps the order, which decides which app is forgotten first.</summary>
    public AppState[] Freeze()
    {
        var states = new AppState[byUse.Count];
        var next = 0;
        foreach (var app in byUse)
            states[next++] = new AppState(app.App, app.EndedThrough, app.Forgotten, app.Applied, app.Results.ToArray());
        return states;
    }

    public void Clear()
    {
        byApp.Clear();
        byUse.Clear();
        (Bytes, Forgotten) = (0, default);
    }

    public void Restore(AppState state)
    {
        var app = new Kept(state.App, state.Forgotten) { EndedThrough = state.EndedThrough, Applied = state.Applied };
        app.Results.AddRange(state.Results);
        Add(app);
        Bytes += state.Results.Sum(kept => SizeOf(kept.Result));
    }

    private static long SizeOf(Result result) => ResultBytes + result.CountedBytes;

    private LinkedListNode<Kept> Add(Kept app)
    {
        var node = byUse.AddLast(app);
        byApp.Add(app.App, node);
        Bytes += AppBytes;
        return node;
    }

    private void End(Kept app, ulong through)
    {
        if (through <= app.EndedThrough)
            return;
        app.EndedThrough = through;
        var ended = 0;
        for (; ended < app.Results.Count && app.Results[ended].Number <= through; ended++)
            Bytes -= SizeOf(app.Results[ended].Result);
        app.Results.RemoveRange(0, ended);
        // The array of a burst must not stay with an app that is then idle.
        if (app.Results.Capacity > 4 * (app.Results.Count + 1))
            app.Results.Capacity = 2 * (app.Results.Count + 1);
    }

    private void ForgetOldest()
    {
        var oldest = byUse.First!.Value;
        byUse.RemoveFirst();
        byApp.Remove(oldest.App);
        Bytes -= AppBytes + oldest.Results.Sum(kept => SizeOf(kept.Result));
        Forgotten = Forgotten.With(oldest.Applied);
    }

    private sealed class Kept(UInt128 app, AppliedBefore forgotten)
    {
        private static readonly Comparer<(ulong Number, Result Result)> ByNumber =
            Comparer<(ulong Number, Result Result)>.Create((one, other) => one.Number.CompareTo(other.Number));

        public UInt128 App => app;

        public AppliedBefore Forgotten => forgotten;

        public AppliedBefore Applied { get; set; }

        public ulong EndedThrough { get; set; }

        /// <summary>Sorted by number.</summary>
        public List<(ulong Number, Result Result)> Results { get; } = new(1);

        /// <summary>As <see cref="List{T}.BinarySearch(T)"/>. Most writes are newer than all others.</summary>
        public int Find(ulong number) =>
            Results.Count == 0 || Results[^1].Number < number ? ~Results.Count : Results.BinarySearch((number, default), ByNumber);
    }
}
