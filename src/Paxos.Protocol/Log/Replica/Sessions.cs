using System.Collections.Immutable;

namespace Paxos.Protocol.Log;

/// <param name="TimeoutMs">0 in snapshots of old versions, which means the log's default timeout.</param>
internal sealed record SessionState(
    ulong Number, UInt128 Token, ulong DeadlineMs, ulong AcknowledgedThrough, (ulong Sequence, Result Result)[] Results, ulong TimeoutMs)
{
    /// <summary>
    /// True if the session is an app's. Before <see cref="EntryRules.SettingsAreReplicated"/>, it is only set if the app has asked for the
    /// log's default timeout, because any other timeout shows the same.
    /// </summary>
    public bool IsMarkedAsApp { get; init; }
}

/// <summary>
/// The sessions of a log's clients. A session keeps results until its client acknowledges them, so a command that arrives twice is applied
/// once.
/// </summary>
internal sealed class Sessions(LogSettings settings)
{
    /// <summary>The longest timeout that a client can get: a day.</summary>
    public const ulong MaxTimeoutMs = 24 * 60 * 60 * 1000;

    // A result up to this size is always kept, because the number of results limits their memory.
    private const int SmallResultBytes = 64;

    private readonly Dictionary<ulong, LinkedListNode<Session>> byNumber = [];
    private readonly Dictionary<UInt128, LinkedListNode<Session>> byToken = [];

    // One list for each timeout, the shortest first. The log's time never goes back, so each list is sorted by deadline.
    private readonly SortedDictionary<ulong, Line> byTimeout = [];

    // The same lists by their first deadlines. A command only moves a deadline later, so Next corrects the order when it needs to.
    private readonly SortedSet<Line> byDeadline = new(Comparer<Line>.Create(
        static (one, other) => one.NotBeforeMs != other.NotBeforeMs
            ? one.NotBeforeMs.CompareTo(other.NotBeforeMs)
            : one.TimeoutMs.CompareTo(other.TimeoutMs)));

    // The size of the results that are not small.
    private long resultBytes;

    private int sessionsOfApps;

    public EntryRules Rules { private get; set; }

    /// <summary>An open session keeps its timeout if the settings change.</summary>
    public LogSettings Settings { private get; set; } = settings;

    public int Count => byNumber.Count;

    /// <summary>True if a session has a timeout that its client has asked for. No result depends on this.</summary>
    public bool HasSessionOfApp => sessionsOfApps > 0;

    /// <summary>The log time at which the next session ends, or <see cref="ulong.MaxValue"/>.</summary>
    public ulong DueMs => Next?.DeadlineMs ?? ulong.MaxValue;

    private Session? Next
    {
        get
        {
            while (byDeadline.Min is { } line)
            {
                var first = line.Sessions.First!.Value;
                if (first.DeadlineMs == line.NotBeforeMs)
                    return first;
                byDeadline.Remove(line);
                line.NotBeforeMs = first.DeadlineMs;
                byDeadline.Add(line);
            }
            return null;
        }
    }

    public bool HasOpened(UInt128 token) => byToken.ContainsKey(token);

    /// <summary>Returns the number of the session that the token opens, or has opened before.</summary>
    public ulong Open(UInt128 token, ulong number, ulong timeMs, ulong timeoutMs, bool isOfApp = false)
    {
        if (byToken.TryGetValue(token, out var open))
        {
            Touch(open, timeMs);
            return open.Value.Number;
        }
        Add(new Session(number, token, timeoutMs) { DeadlineMs = timeMs + timeoutMs, IsOfApp = isOfApp });
        return number;
    }

    /// <summary>Returns false if there is no such session.</summary>
    public bool KeepAlive(ulong number, ulong timeMs)
    {
        if (!byNumber.TryGetValue(number, out var session))
            return false;
        Touch(session, timeMs);
        return true;
    }

    /// <summary>Renews those of the sessions that exist.</summary>
    public RenewalResult KeepAlive(EquatableArray<ulong> numbers, ulong timeMs)
    {
        var ended = ImmutableArray.CreateBuilder<ulong>();
        foreach (var number in numbers.AsSpan())
        {
            if (!KeepAlive(number, timeMs))
                ended.Add(number);
        }
        return new RenewalResult(ended.DrainToImmutable());
    }

    public bool Close(ulong number)
    {
        if (!byNumber.Remove(number, out var session))
            return false;
        byToken.Remove(session.Value.Token);
        sessionsOfApps -= session.Value.IsOfApp ? 1 : 0;
        resultBytes -= session.Value.Results.Values.Sum(SizeOf);
        var others = session.List!;
        others.Remove(session);
        if (others.Count == 0 && byTimeout.Remove(session.Value.TimeoutMs, out var line))
            byDeadline.Remove(line);
        return true;
    }

    /// <summary>Ends a session whose deadline has passed. Returns its number, or 0 if there is none.</summary>
    public ulong Expire(ulong timeMs)
    {
        if (Next is not { } next || next.DeadlineMs > timeMs)
            return 0;
        Close(next.Number);
        return next.Number;
    }

    /// <summary>Returns null if the command must be applied.</summary>
    public Result? Answer(Command.Apply command, ulong timeMs)
    {
        if (!byNumber.TryGetValue(command.Session, out var node))
            return new Result(ResultKind.SessionExpired, default);
        Touch(node, timeMs);
        var session = node.Value;
        Acknowledge(session, command.AcknowledgedThrough);
        if (command.Sequence <= session.AcknowledgedThrough)
            return new Result(ResultKind.Forgotten, default);
        if (session.Results.TryGetValue(command.Sequence, out var first))
            return first;
        return command.Sequence - session.AcknowledgedThrough > (ulong)Settings.SessionMaxInFlight
            ? new Result(ResultKind.TooFarAhead, default)
            : null;
    }

    /// <param name="maxBytes">If the results of all sessions would exceed this, the session keeps only that the command was applied.</param>
    public void Keep(Command.Apply command, Result result, long maxBytes = long.MaxValue)
    {
        if (SizeOf(result) > 0 && resultBytes + SizeOf(result) > maxBytes)
            result = new Result(ResultKind.Forgotten, default);
        resultBytes += SizeOf(result);
        byNumber[command.Session].Value.Results.Add(command.Sequence, result);
    }

    /// <summary>Keeps the order, which decides which of two sessions expires first.</summary>
    public SessionState[] Freeze()
    {
        var states = new SessionState[byNumber.Count];
        var next = 0;
        // One method without LINQ: the runtime compiles it when the empty state is frozen at the start, and not while the log waits.
        foreach (var line in byTimeout.Values)
        {
            foreach (var session in line.Sessions)
            {
                // Sorted, so that equal states give equal bytes.
                var sequences = new ulong[session.Results.Count];
                session.Results.Keys.CopyTo(sequences, 0);
                Array.Sort(sequences);
                var results = new (ulong, Result)[sequences.Length];
                for (var j = 0; j < results.Length; j++)
                    results[j] = (sequences[j], session.Results[sequences[j]]);
                states[next++] = new SessionState(
                    session.Number, session.Token, session.DeadlineMs, session.AcknowledgedThrough, results, session.TimeoutMs)
                {
                    IsMarkedAsApp = session.IsOfApp && !ShowsApp(session.TimeoutMs),
                };
            }
        }
        return states;
    }

    public void Clear()
    {
        byNumber.Clear();
        byToken.Clear();
        byTimeout.Clear();
        byDeadline.Clear();
        resultBytes = 0;
        sessionsOfApps = 0;
    }

    public void Restore(SessionState state)
    {
        var session = new Session(state.Number, state.Token, state.TimeoutMs == 0 ? Settings.SessionTimeoutMs : state.TimeoutMs)
        {
            DeadlineMs = state.DeadlineMs,
            AcknowledgedThrough = state.AcknowledgedThrough,
            IsOfApp = state.IsMarkedAsApp || (state.TimeoutMs != 0 && ShowsApp(state.TimeoutMs)),
        };
        foreach (var (sequence, result) in state.Results)
            session.Results.Add(sequence, result);
        Add(session);
    }

    private bool ShowsApp(ulong timeoutMs) => !Rules.SettingsAreReplicated && timeoutMs != Settings.SessionTimeoutMs;

    private static long SizeOf(Result result) => result.CountedBytes > SmallResultBytes ? result.CountedBytes : 0;

    private void Forget(Session session, ulong sequence)
    {
        if (session.Results.Remove(sequence, out var result))
            resultBytes -= SizeOf(result);
    }

    private void Acknowledge(Session session, ulong through)
    {
        if (through <= session.AcknowledgedThrough)
            return;
        // A client may skip far ahead. The log must not count through all the numbers in between.
        if (through - session.AcknowledgedThrough <= (ulong)session.Results.Count)
        {
            for (var sequence = session.AcknowledgedThrough + 1; sequence <= through; sequence++)
                Forget(session, sequence);
        }
        else
        {
            foreach (var sequence in session.Results.Keys.Where(sequence => sequence <= through).ToList())
                Forget(session, sequence);
        }
        session.AcknowledgedThrough = through;
    }

    private void Add(Session session)
    {
        if (!byTimeout.TryGetValue(session.TimeoutMs, out var line))
        {
            byTimeout.Add(session.TimeoutMs, line = new Line(session.TimeoutMs) { NotBeforeMs = session.DeadlineMs });
            byDeadline.Add(line);
        }
        var node = line.Sessions.AddLast(session);
        byNumber.Add(session.Number, node);
        byToken.Add(session.Token, node);
        sessionsOfApps += session.IsOfApp ? 1 : 0;
        resultBytes += session.Results.Values.Sum(SizeOf);
    }

    private static void Touch(LinkedListNode<Session> session, ulong timeMs)
    {
        session.Value.DeadlineMs = timeMs + session.Value.TimeoutMs;
        var others = session.List!;
        others.Remove(session);
        others.AddLast(session);
    }

    /// <summary>The sessions with one timeout. There is at least one.</summary>
    private sealed class Line(ulong timeoutMs)
    {
        public ulong TimeoutMs { get; } = timeoutMs;

        public LinkedList<Session> Sessions { get; } = [];

        /// <summary>None of the sessions ends before this time.</summary>
        public ulong NotBeforeMs { get; set; }
    }

    private sealed class Session(ulong number, UInt128 token, ulong timeoutMs)
    {
        public ulong Number { get; } = number;

        public UInt128 Token { get; } = token;

        public ulong TimeoutMs { get; } = timeoutMs;

        public bool IsOfApp { get; init; }

        public ulong DeadlineMs { get; set; }

        public ulong AcknowledgedThrough { get; set; }

        public Dictionary<ulong, Result> Results { get; } = [];
    }
}
