namespace Paxos.Protocol.Registers;

/// <param name="User">The user who has opened the session, see <see cref="RegisterCommand.User"/>.</param>
/// <param name="IsRevoked">The session is from an earlier cluster. It can only be closed, or expire.</param>
internal sealed record KeySession(ulong Id, string User, ulong TimeoutMs, ulong DueMs, bool IsRevoked = false);

/// <summary>A key that was put into the session of a user.</summary>
/// <param name="IsByAdmin">True: an admin of all keys has put it there, who may be another user.</param>
internal readonly record struct SessionKey(string User, string Key, bool IsByAdmin);

/// <param name="Keys">Any of its keys, in any order. More than <see cref="MaxKeys"/>: there may be further ones.</param>
internal sealed record ListedSession(KeySession Session, IReadOnlyList<string> Keys)
{
    // Sorting all keys of a large session would stall the log.
    public const int MaxKeys = 100;
}

/// <summary>
/// The sessions that own registers. They differ from the log's sessions in that the client chooses the id, which is the same in all groups.
/// </summary>
internal sealed class KeySessions
{
    // What the quota counts for a session.
    private const int SessionBytes = 512;

    private readonly Dictionary<ulong, KeySession> sessions = [];
    private readonly SortedSet<(ulong DueMs, ulong Id)> byDue = [];
    private readonly SortedSet<ulong> ids = [];

    // Includes the registers of a deleted prefix until they are swept. That differs between replicas, so no result may depend on it.
    private readonly Dictionary<ulong, HashSet<StoredRegister>> owned = [];

    // The newest page comes first, so that later deletions do not pile up behind a large one.
    private readonly Stack<TablePage> unswept = [];

    public IEnumerable<KeySession> All => sessions.Values;

    public long SizeBytes => (long)sessions.Count * SessionBytes;

    public KeySession? Earliest => byDue.Count > 0 ? sessions[byDue.Min.Id] : null;

    public KeySession? Find(ulong id) => sessions.GetValueOrDefault(id);

    /// <summary>Returns the sessions with higher ids, in the order of their ids.</summary>
    public IEnumerable<KeySession> After(ulong id) =>
        id == ulong.MaxValue ? [] : ids.GetViewBetween(id + 1, ulong.MaxValue).Select(next => sessions[next]);

    /// <summary>Adds or replaces a session.</summary>
    public void Set(KeySession session)
    {
        if (Find(session.Id) is { } old)
        {
            byDue.Remove((old.DueMs, old.Id));
        }
        else
        {
            owned.Add(session.Id, []);
            ids.Add(session.Id);
        }
        sessions[session.Id] = session;
        byDue.Add((session.DueMs, session.Id));
    }

    /// <summary>Returns the session's registers in any order, and perhaps some that were deleted with their prefix.</summary>
    public IEnumerable<StoredRegister> Remove(KeySession session)
    {
        sessions.Remove(session.Id);
        ids.Remove(session.Id);
        byDue.Remove((session.DueMs, session.Id));
        owned.Remove(session.Id, out var registers);
        if (sessions.Count == 0)
            unswept.Clear();
        return registers!;
    }

    /// <inheritdoc cref="Remove"/>
    public IEnumerable<StoredRegister> RegistersOf(KeySession session) => owned[session.Id];

    public void Attach(StoredRegister register) => RegistersOfOwner(register)?.Add(register);

    public void Detach(StoredRegister register) => RegistersOfOwner(register)?.Remove(register);

    /// <summary>Leaves the registers to <see cref="Sweep"/>, because detaching millions at once would stall the log.</summary>
    public void DetachLater(RegisterTable deleted)
    {
        foreach (var page in deleted.Pages.Where(page => page.MayHaveSessions && sessions.Count > 0))
            unswept.Push(page);
    }

    /// <summary>Detaches one page. Fewer registers than a page holds are added between two calls, so the sweep keeps up.</summary>
    public void Sweep()
    {
        if (unswept.TryPop(out var page))
            page.Registers.ForEach(Detach);
    }

    private HashSet<StoredRegister>? RegistersOfOwner(StoredRegister register) => owned.Count > 0 ? owned.GetValueOrDefault(register.Session) : null;
}
