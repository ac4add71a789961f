using Akka.Actor;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.State;

/// <summary>Wakes the learner, because values wait for a commit, or because the store has found damage.</summary>
internal sealed record ValuesWait : INoSerializationVerificationNeeded
{
    public static readonly ValuesWait Instance = new();
}

/// <summary>
/// The chosen decisions that this node knows: those in its store, and those that wait for the learner's next commit. Any thread may use it.
/// </summary>
/// <param name="supervisor">Gets <see cref="ValuesWait"/> and <see cref="Damaged"/>.</param>
/// <param name="batch">A commit is due at once when this many values wait.</param>
/// <param name="maxBytes">Further values are dropped. The acceptor offers them again, and other stores have them too.</param>
internal sealed class KnownValues(ChosenStore store, IActorRef supervisor, (int Count, long Bytes) batch, long maxBytes) : IKnownValues
{
    private readonly Lock gate = new();
    private readonly Dictionary<string, Value> waiting = new(StringComparer.Ordinal);

    // The order of arrival, by which a retirement tells the newest decisions.
    private readonly List<ChosenRow> arrivals = [];
    private long waitingBytes;
    private volatile RowsMarked mark = new(0, default);

    public ulong Marked => mark.Through;

    /// <inheritdoc cref="RowsMarked.Retired"/>
    public RetiredRanges MarkedRanges => mark.Retired;

    /// <summary>The state of the store's last commit, whose mark may not be durable yet.</summary>
    public StoreState State => store.State;

    /// <summary>The <see cref="StoreLearner.RangeCursors"/>. Read them before <see cref="State"/>, which then has their ranges.</summary>
    public IReadOnlyList<Cursor> RangeCursors { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = [];

    public bool HasWaiting => Volatile.Read(ref waitingBytes) > 0;

    public bool IsCommitDue
    {
        get
        {
            lock (gate)
                return waiting.Count >= batch.Count || waitingBytes >= batch.Bytes;
        }
    }

    public void OnMarked(RowsMarked marked) => mark = marked with { Items = default };

    /// <summary>Passes a chosen value to the learner. Only the first and the last value of a batch wake it.</summary>
    public void Offer(ChosenRow row)
    {
        lock (gate)
        {
            var wasDue = IsCommitDue;
            if (waiting.TryGetValue(row.Name, out var known))
            {
                if (known != row.Value)
                    ReportIfFatal(new InvariantException(Assertion.Agreement, $"Two values are chosen for the name '{row.Name}'."));
                return;
            }
            if (waitingBytes >= maxBytes)
                return;
            waiting.Add(row.Name, row.Value);
            arrivals.Add(row);
            waitingBytes += row.Bytes;
            if (waiting.Count > 1 && IsCommitDue == wasDue)
                return;
        }
        supervisor.Tell(ValuesWait.Instance, ActorRefs.NoSender);
    }

    public List<ChosenRow> Waiting()
    {
        lock (gate)
            return [.. arrivals];
    }

    /// <summary>The learner has handled the last result of <see cref="Waiting"/>.</summary>
    public void Remove(List<ChosenRow> rows)
    {
        lock (gate)
        {
            waitingBytes -= rows.Sum(row => waiting.Remove(row.Name) ? row.Bytes : 0L);
            arrivals.RemoveAll(row => !waiting.ContainsKey(row.Name));
        }
    }

    /// <summary>Returns the value if it waits for a commit, or null.</summary>
    public Value? FindWaiting(string name)
    {
        lock (gate)
            return waiting.TryGetValue(name, out var value) ? value : default(Value?);
    }

    public Lookup Find(string name) => FindWaiting(name) is { } value && !State.Retired.Covers(name)
        ? new Lookup(value)
        : Read(static (store, name) => store.Find(name), name);

    /// <summary>Also returns null if the store cannot be read. The caller must then ask the voters.</summary>
    public Value? TryFind(string name) => (TryAnswer(name) as Chosen)?.Value;

    /// <summary>Returns the <see cref="Lookup.Answer"/>.</summary>
    /// <inheritdoc cref="TryFind"/>
    public DecisionMessage? TryAnswer(string name)
    {
        try
        {
            return Find(name).Answer;
        }
        catch (IOException)
        {
            return null;
        }
    }

    // The row comes first. If the sweep has deleted it meanwhile, the ranges cover it.
    public bool IsMarked(string name) =>
        (Read(static (store, name) => store.PositionOf(name), name) is > 0 and var row && row <= Marked) || MarkedRanges.Covers(name);

    /// <inheritdoc cref="ChosenStore.Slice"/>
    public (List<IndexedName> Names, string? Next) Slice(string from) => Read(static (store, from) => store.Slice(from), from);

    /// <inheritdoc cref="ChosenStore.Names"/>
    public List<string> StoredNames(NameRange range) => Read(static (store, range) => store.Names(range), range);

    /// <summary>Returns true if this node has found that it has lost the value of this name.</summary>
    public bool IsHole(string name) => store.Holes.Contains(name);

    public IReadOnlyList<string> Holes => store.Holes;

    /// <summary>Returns all values that can be read, in no order. The learner must have stopped.</summary>
    public IEnumerable<ChosenRow> All()
    {
        var unstored = Waiting().ToDictionary(row => row.Name, StringComparer.Ordinal);
        foreach (var row in store.IntactRows())
        {
            unstored.Remove(row.Name);
            yield return row;
        }
        foreach (var row in unstored.Values)
            yield return row;
    }

    /// <summary>Stops the node if no retry can cure the failure, and then returns true.</summary>
    public bool ReportIfFatal(Exception failure)
    {
        if (failure is InvariantException { Invariant: Assertion.Agreement })
            supervisor.Tell(new Damaged($"{failure.Message} A voter must have lost data. Keep the data directories of all nodes."));
        else if (failure is StaleLogException)
            supervisor.Tell(new Damaged(StaleLog.Advice(failure.Message)));
        else if (SqliteFiles.IsDamage(failure))
            ReportDamage(failure.Message);
        else
            return false;
        return true;
    }

    private void ReportDamage(string what) =>
        supervisor.Tell(new Damaged($"The file {store.Path} is damaged: {what.TrimEnd('.')}. {StorageFault.WithoutStore(store.Path)}"));

    private TResult Read<T, TResult>(Func<ChosenStore, T, TResult> read, T argument)
    {
        try
        {
            return read(store, argument);
        }
        catch (System.Data.Common.DbException e)
        {
            // Without the inner exception, which the caller would take for a fault of its own journal.
            throw new IOException($"{store.Path} cannot be read: {e.Message}");
        }
    }
}
