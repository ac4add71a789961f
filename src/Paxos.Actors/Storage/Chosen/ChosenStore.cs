using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.Storage;

/// <summary>The store cannot do this before <see cref="StoreRewrite"/> has repaired it.</summary>
internal sealed class RewriteNeededException(string message) : IOException(message);

/// <summary>
/// The file with a node's chosen decisions. Any thread may look up and list names. Only the learner uses the other members, and it must
/// call <see cref="Open"/> again after any failure except a <see cref="RewriteNeededException"/>.
/// </summary>
/// <remarks>
/// Each name is stored twice, in its row and in the <see cref="StoreIndex"/>. So a damaged row is a hole, which is filled in place. All
/// other damage needs a <see cref="StoreRewrite"/>. Until then, the store answers what it can prove, and takes no commits.
/// </remarks>
/// <param name="recentBytes">The names that are indexed only in memory have about this size.</param>
internal sealed class ChosenStore(string file, Incarnation owner, long recentBytes = ChosenStore.MaxRecentBytes) : IChosenStore, IDisposable
{
    /// <summary>About 70,000 short names.</summary>
    public const long MaxRecentBytes = 12 * 1024 * 1024;

    /// <summary>Limits the memory of the names. The scrub finds further holes when these are filled.</summary>
    public const int MaxHoles = 2000;

    // Guards the reader, the holes and changes to the index. A commit does not hold it, so no lookup waits for a sync.
    private readonly Lock gate = new();
    private readonly SortedDictionary<ulong, string> holes = [];
    private readonly NewestRows newest = new();
    private ChosenTables? reader;
    private ChosenTables? writer;
    private StoreIndex? index;
    private volatile HeldFiles? held;
    private volatile string? damage;
    private volatile StoreState state = StoreState.Empty;

    public string Path => file;

    public Incarnation Owner => owner;

    public long RecentBytes => recentBytes;

    /// <summary>Any thread may read it.</summary>
    public StoreState State { get => state; private set => state = value; }

    /// <summary>The size of all rows that this object has added.</summary>
    public long AppendedBytes { get; private set; }

    /// <summary>Called on any thread when a hole or other <see cref="Damage"/> is found.</summary>
    public Action? OnDamage { get; init; }

    /// <summary>Why the store needs a rewrite, or null.</summary>
    public string? Damage => damage;

    public IReadOnlyList<string> Holes
    {
        get
        {
            lock (gate)
                return holes.Count == 0 ? [] : [.. holes.Values.Where(name => !State.Retired.Covers(name))];
        }
    }

    /// <inheritdoc cref="StateRecord.ScrubbedThrough"/>
    public ulong ScrubbedThrough { get; set; }

    /// <summary>The learner's connection.</summary>
    public ChosenTables Tables => writer ?? throw Closed();

    public StoreIndex Index => index ?? throw Closed();

    /// <summary>A file that was deleted or replaced while it is open, or null. Any thread may read it.</summary>
    /// <remarks>A rewrite may replace the files during the check.</remarks>
    public string? LostFile => held is { } files && files.FindLost() is { } path && files == held ? path : null;

    private ChosenTables Reader => reader ?? throw Closed();

    /// <summary>Opens the file, and makes all its rows durable.</summary>
    /// <param name="mayCreate">False: the node has stored decisions before, so a missing file is damage.</param>
    public void Open(bool mayCreate)
    {
        ThrowIfLost();
        held = null;
        writer?.Dispose();
        writer = null;
        if (reader is null)
            CheckFile(mayCreate);
        writer = new ChosenTables(file, owner);
        writer.PrepareForWriting();
        if (mayCreate && writer.IsBlank)
            writer.Create();
        SqliteFiles.SyncName(writer.Connection);

        var record = writer.ReadState();
        (State, ScrubbedThrough) = (record.State, record.ScrubbedThrough);
        newest.BeginAfter(State.Head);
        var (loaded, found) = (new StoreIndex(gate, recentBytes), (string?)null);
        try
        {
            loaded.Load(writer, record, hole => AddHole(hole.Position, hole.Name));
        }
        catch (Exception e) when (SqliteFiles.IsDamage(e))
        {
            found = e.Message;
        }
        lock (gate)
        {
            // The load reads only a part of the file, so it does not disprove damage that was found before.
            (reader, index, damage) = (reader ?? new ChosenTables(file, owner), loaded, damage ?? found);
            // The first read opens the write-ahead log by its name, which is too late after a deletion.
            reader.ReadState();
        }
        held = HeldFiles.OfSqlite(file);
    }

    /// <summary>Returns the position of the name's row, or 0.</summary>
    public ulong PositionOf(string name)
    {
        lock (gate)
            return Guard(static (store, name) => store.Index.PositionOf(store.Reader, name), name);
    }

    public Lookup Find(string name)
    {
        try
        {
            lock (gate)
                return Guard(static (store, name) => store.Find(store.Reader, name), name);
        }
        catch (RewriteNeededException)
        {
            return Lookup.Damaged;
        }
    }

    /// <inheritdoc cref="StoreIndex.Names"/>
    public List<string> Names(NameRange range)
    {
        lock (gate)
            return Guard(static (store, range) => store.Index.Names(store.Reader, range, store.State.Retired), range);
    }

    /// <inheritdoc cref="StoreIndex.Slice"/>
    public (List<IndexedName> Names, string? Next) Slice(string from)
    {
        lock (gate)
            return Guard(static (store, from) => store.Index.Slice(store.Reader, from), from);
    }

    /// <summary>Returns all intact rows that are not retired. Any thread may call it after the learner has stopped.</summary>
    public IEnumerable<ChosenRow> IntactRows()
    {
        const int RowsAtOnce = 64;
        for (var after = 0UL; after < State.Head;)
        {
            List<StoredRow> rows;
            lock (gate)
                rows = [.. Reader.Rows(after, State.Head).Take(RowsAtOnce)];
            after = rows.Count > 0 ? rows[^1].Position : State.Head;
            foreach (var row in rows.Where(row => row.Value is not null && !IsRetired(row)))
                yield return new ChosenRow(row.Header!.Value.Name, row.Value!.Value);
        }
    }

    public Presence Compare(ChosenRow row)
    {
        if (IsRecent(RowName.Of(row)))
            return Presence.Same;
        return FindAsLearner(row.Name) switch
        {
            { IsDamaged: true } => Presence.Hole,
            { Chosen: { } value } => value == row.Value ? Presence.Same : Presence.Different,
            _ => Presence.Absent,
        };
    }

    public bool Has(RowName row) => IsRecent(row) || (FindAsLearner(row.Name).Chosen is { } value && RowName.DigestOf(value) == row.Digest);

    public IReadOnlyList<RowName> NamesAfter(ulong position, int bytes) => newest.After(position, bytes);

    public (IReadOnlyList<ChosenRow> Rows, ulong End) ReadAfter(ulong position, int bytes)
    {
        var (rows, damaged, end) = (new List<ChosenRow>(), new List<StoredRow>(), State.Head);
        foreach (var row in Tables.Rows(position, State.Head))
        {
            if (!IsRetired(row))
            {
                if (row is not { Header: { } header, Value: { } value })
                {
                    damaged.Add(row);
                    end = row.Position - 1;
                    break;
                }
                rows.Add(new ChosenRow(header.Name, value));
            }
            if ((bytes -= row.Bytes) > 0)
                continue;
            end = row.Position;
            break;
        }
        NoteDamaged(damaged);
        return (rows, end);
    }

    public void Append(IReadOnlyList<ChosenRow> rows, StoreState next) => Transact(() =>
    {
        Tables.LeaveFormat2(State.Retired);
        if (next.Retired != State.Retired)
        {
            Tables.Ranges.Write(State.Retired, next.Retired);
            Tables.Gaps.Add(new Gap(State.Head, next.Head));
            newest.BeginAfter(next.Head);
        }
        List<RowHeader> added = [.. rows.Select((row, at) => Tables.Write(State.Head + (ulong)at + 1, row))];
        Index.Commit(Tables, added, next, ScrubbedThrough);
        newest.Add(added);
        AppendedBytes += rows.Sum(row => row.Bytes);
        // A lookup that has missed a new range ends before the sweep can delete its row.
        lock (gate)
            State = next;
    });

    /// <inheritdoc cref="GapTables.Pack"/>
    public void PackGaps(ulong block) => Transact(() =>
    {
        Tables.LeaveFormat2(State.Retired);
        Tables.Gaps.Pack(block);
        Index.Remove(Tables, [], fromBuckets: false, State, ScrubbedThrough);
    });

    /// <summary>Deletes the rows of retired names durably. A row may be gone already.</summary>
    /// <inheritdoc cref="StoreIndex.Remove"/>
    /// <param name="repacked">The rows between them, see <see cref="ChosenTables.Repack"/>. Null: they stay in their pages.</param>
    public void Delete(IReadOnlyList<IndexedName> names, bool fromIndex, IReadOnlyList<StoredRow>? repacked = null)
    {
        if (names.Count == 0 && repacked is null or [])
            return;
        Transact(() =>
        {
            Tables.LeaveFormat2(State.Retired);
            var next = State with { Vacant = State.Vacant + Tables.Delete(WithRows(names)) };
            if (repacked is [_, ..])
                Tables.Repack(repacked);
            Index.Remove(Tables, names, fromIndex, next, ScrubbedThrough);
            lock (gate)
            {
                State = next;
                foreach (var name in names)
                    holes.Remove(name.Position);
            }
        });
    }

    public void Fill(IReadOnlyList<ChosenRow> rows)
    {
        // SQLite skips a write if its cache has the same bytes, although the disk does not.
        Tables.DropCache();
        Transact(() =>
        {
            List<RowHeader> filled = [.. rows.Select(row => Tables.Replace(Index.PositionOf(Tables, row.Name), row.Name, row.Value))];
            Tables.Commit();
            lock (gate)
                filled.ForEach(header => holes.Remove(header.Position));
        });
    }

    /// <summary>Turns rows that cannot be read into holes. This may read the whole index, to find their names.</summary>
    public void NoteDamaged(IReadOnlyList<StoredRow> rows)
    {
        var unnamed = new HashSet<ulong>();
        foreach (var row in rows.Where(row => !IsHole(row.Position) && !IsRetired(row)))
        {
            if (!row.Exists)
                NeedRewrite($"row {row.Position} is missing");
            else if (row.Header is { } header)
                AddHole(row.Position, header.Name);
            else
                unnamed.Add(row.Position);
        }
        if (unnamed.Count == 0 || damage is not null)
            return;
        var copies = Tables.SecondCopies().TakeWhile(_ => unnamed.Count > 0);
        foreach (var (name, position) in copies.Where(copy => unnamed.Remove(copy.Position)))
            AddHole(position, name);
        if (unnamed.Count > 0)
            NeedRewrite($"row {unnamed.Min()} does not match its checksum");
    }

    public void NeedRewrite(string why)
    {
        if (Interlocked.CompareExchange(ref damage, why, null) is null)
            OnDamage?.Invoke();
    }

    /// <summary>Closes the file, lets the caller replace it, and opens the new one.</summary>
    /// <param name="known">The first holes of the new file.</param>
    public void Reopen(Action replace, IReadOnlyList<RowHeader> known)
    {
        ThrowIfLost();
        Dispose();
        replace();
        lock (gate)
        {
            holes.Clear();
            damage = null;
        }
        Open(mayCreate: false);
        foreach (var hole in known)
            AddHole(hole.Position, hole.Name);
    }

    public void Dispose()
    {
        held = null;
        lock (gate)
        {
            reader?.Dispose();
            writer?.Dispose();
            (reader, writer) = (null, null);
        }
    }

    private void CheckFile(bool mayCreate)
    {
        if (mayCreate)
            SqliteFiles.EmptyIfTorn(file);
        else if (new FileInfo(file) is not { Exists: true, Length: > 0 })
            throw new DamagedRecordException("it is missing or empty, although this node has stored decisions in it");
        else if (!StoreHeader.IsIntact(file))
            throw new DamagedRecordException(StoreHeader.Mistake);
        if (!File.Exists(file))
            PrivateFiles.Open(file, FileMode.CreateNew).Dispose();
        else if (ChosenTables.FindStaleLog(file, owner) is { } stale)
            throw new StaleLogException(stale);
        StoreRewrite.DeleteUnfinished(file);
    }

    // The open connections may be the only way to the last copy.
    private void ThrowIfLost()
    {
        if (LostFile is { } lost)
            throw new DamagedRecordException($"{lost} was deleted or replaced");
    }

    // Sorts by position, and leaves out the names in gaps. Random names would otherwise cost a few statements each.
    private List<IndexedName> WithRows(IReadOnlyList<IndexedName> names)
    {
        var (present, gap) = (new List<IndexedName>(), default(Gap));
        foreach (var name in names.OrderBy(name => name.Position))
        {
            // A name right after a present one is not looked up. To delete its row again would do no harm.
            if (name.Position > gap.Last && (present.Count == 0 || present[^1].Position + 1 < name.Position))
                gap = Tables.Gaps.Find(name.Position) ?? default;
            if (name.Position > gap.Last)
                present.Add(name);
        }
        return present;
    }

    private bool IsRecent(RowName row) =>
        Index.FindRecent(row.Name) is { } header && header.Digest == row.Digest && !IsHole(header.Position);

    private Lookup FindAsLearner(string name) => Guard(static (store, name) => store.Find(store.Tables, name), name);

    private bool IsRetired(StoredRow row) => row.Header is { } header && State.Retired.Covers(header.Name);

    private Lookup Find(ChosenTables tables, string name)
    {
        if (State.Retired.Find(name) is { } range)
            return new Lookup(null, Retired: range);
        if (Index.PositionOf(tables, name) is not (> 0 and var position))
            return default;
        if (IsHole(position))
            return Lookup.Damaged;
        var row = tables.Rows(position - 1, position).FirstOrDefault();
        if (!row.Exists)
            throw new DamagedRecordException($"row {position} is missing");
        if (row.Header is { } header && header.Name != name)
            throw new DamagedRecordException($"its index does not match row {position}");
        if (row.Value is not null)
            return new Lookup(row.Value);
        AddHole(position, name);
        return Lookup.Damaged;
    }

    private bool IsHole(ulong position)
    {
        lock (gate)
            return holes.ContainsKey(position);
    }

    private void AddHole(ulong position, string name)
    {
        lock (gate)
        {
            if (holes.Count < MaxHoles && holes.TryAdd(position, name) && holes.Count == 1)
                OnDamage?.Invoke();
        }
    }

    private void Transact(Action write)
    {
        // A write into a damaged structure may destroy more.
        if (damage is not null)
            throw RewriteNeeded();
        try
        {
            Tables.Begin();
            write();
        }
        catch (Exception e) when (SqliteFiles.IsDamage(e))
        {
            NeedRewrite(e.Message);
            Tables.RollBackIfBegun();
            throw RewriteNeeded();
        }
    }

    private TResult Guard<T, TResult>(Func<ChosenStore, T, TResult> read, T argument)
    {
        try
        {
            return read(this, argument);
        }
        catch (Exception e) when (SqliteFiles.IsDamage(e))
        {
            NeedRewrite(e.Message);
            throw RewriteNeeded();
        }
    }

    private RewriteNeededException RewriteNeeded() => new($"{file} must be rewritten first.");

    private IOException Closed() => damage is null ? new IOException($"{file} is closed.") : RewriteNeeded();
}
