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
    private long waitingBytes;
    private ulong marked;

    public ulong Marked { get => Volatile.Read(ref marked); set => Volatile.Write(ref marked, value); }

    public bool HasWaiting => Volatile.Read(ref waitingBytes) > 0;

    public bool IsCommitDue
    {
        get
        {
            lock (gate)
                return waiting.Count >= batch.Count || waitingBytes >= batch.Bytes;
        }
    }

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
            waitingBytes += row.Bytes;
            if (waiting.Count > 1 && IsCommitDue == wasDue)
                return;
        }
        supervisor.Tell(ValuesWait.Instance, ActorRefs.NoSender);
    }

    public List<ChosenRow> Waiting()
    {
        lock (gate)
            return [.. waiting.Select(each => new ChosenRow(each.Key, each.Value))];
    }

    /// <summary>The learner has handled these results of <see cref="Waiting"/>.</summary>
    public void Remove(List<ChosenRow> rows)
    {
        lock (gate)
            waitingBytes -= rows.Sum(row => waiting.Remove(row.Name) ? row.Bytes : 0L);
    }

    public Lookup Find(string name)
    {
        lock (gate)
        {
            if (waiting.TryGetValue(name, out var value))
                return new Lookup(value);
        }
        return Read(static (store, name) => store.Find(name), name);
    }

    /// <summary>Also returns null if the store cannot be read. The caller must then ask the voters.</summary>
    public Value? TryFind(string name)
    {
        try
        {
            return Find(name).Chosen;
        }
        catch (IOException)
        {
            return null;
        }
    }

    public bool IsMarked(string name) => Read(static (store, name) => store.PositionOf(name), name) is > 0 and var row && row <= Marked;

    /// <inheritdoc cref="ChosenStore.Names"/>
    public List<string> StoredNames(NameRange range) => Read(static (store, range) => store.Names(range), range);

    /// <summary>Returns true if this node has found that it has lost the value of this name.</summary>
    public bool IsHole(string name) => store.Holes.Contains(name);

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
        else if (ChosenTables.IsDamage(failure))
            ReportDamage(failure.Message);
        else
            return false;
        return true;
    }

    public void ReportDamage(string what) => supervisor.Tell(new Damaged(
        $"The file {store.Path} is damaged: {what.TrimEnd('.')}. Without it, the node does not know what is decided. "
        + StorageFault.WayBack($"the file, and {DataDirectory.StoreName}-wal if there was one,")));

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
