// A hash function does no I/O.
#pragma warning disable RS0030
using System.IO.Hashing;
using System.Text;

namespace Paxos.Protocol.SingleDecree;

/// <summary>The acceptor of all names. It runs one <see cref="Acceptor"/> for each name that is not in the store yet.</summary>
/// <remarks>
/// Invariant: nothing is forgotten. An instance with a value is dropped only when a mark covers its row or its range, and the store answers
/// from then on. An instance with only a promise is dropped only then, or under the floor, which is a promise for all names.
/// </remarks>
/// <param name="blocks">Null: each promise is written.</param>
internal sealed class OpenInstances(IKnownValues known, PromiseBlocks? blocks = null)
{
    private readonly Dictionary<string, Instance> instances = new(StringComparer.Ordinal);
    private readonly Effects step = new();
    private Ballot floor;

    // No promise that is only in memory is above it. The journal has it as the floor, so it takes effect only after a restart.
    private Ballot ceiling;
    private int exactNames = blocks?.ExactNames ?? 0;

    public int Count => instances.Count;

    /// <summary>The approximate size of all instances.</summary>
    public long Bytes { get; private set; }

    /// <summary>The part of <see cref="Bytes"/> that waits only for the learner.</summary>
    public long ChosenBytes { get; private set; }

    /// <summary>The names that may be decided although the store lacks them.</summary>
    public IEnumerable<string> NamesWithValues => instances.Values.Where(each => each.Acceptor.Held is not null).Select(each => each.Name);

    public bool IsOpen(string name) => instances.ContainsKey(name);

    /// <summary>Handles a message for one name. The host gives each <see cref="Chosen"/> to the learner too.</summary>
    public void On(NodeId from, string name, Message message, Effects effects)
    {
        var instance = instances.GetValueOrDefault(name);
        if (instance is null && message is Chosen)
            return;
        // A missing instance may have been dropped, and a new acceptor would vote as if it had accepted nothing. An open instance must not
        // hide a row either, because a move may have brought the value only as that row.
        var stored = instance is null || message is not (Accept or Chosen) ? known.Find(name) : default;
        if (stored.Answer is { } answer)
        {
            effects.Send(from, answer);
            return;
        }
        // The node has forgotten its vote with the row, so for this name it is like a node that is down.
        if (stored.IsDamaged)
            return;
        instance ??= new Instance(name);
        var ballot = (message as Prepare)?.Ballot ?? (message as Accept)?.Ballot;
        if (ballot < floor && !instance.Acceptor.IsChosen)
        {
            effects.Send(from, new Nack(ballot.Value, floor));
            return;
        }
        instance.Acceptor.On(from, message, step);
        Finish(instance, effects);
    }

    /// <summary>Takes over the instances of another acceptor.</summary>
    /// <inheritdoc cref="Acceptor.Take"/>
    public void Take(IEnumerable<InstanceCopy> copies, uint epoch, Effects effects)
    {
        // Such a floor stands for promises in that epoch, so the node votes there already.
        if (floor != Ballot.None && Epoch.Of(floor) >= epoch)
            return;
        foreach (var copy in copies.Where(copy => !known.IsMarked(copy.Name)))
        {
            var instance = instances.GetValueOrDefault(copy.Name) ?? new Instance(copy.Name);
            instance.Acceptor.Take(copy, epoch, step);
            Finish(instance, effects);
            if (instance.Acceptor is not { IsChosen: true, Held: { } value })
                continue;
            // The chosen value has replaced the copy, but may be only in memory.
            effects.Persist(new InstanceChanged(copy.Name, new ValueChosen(value)));
            effects.Tell(new HandedOver(new ChosenRow(copy.Name, value)));
        }
    }

    public void Take(CopiesArrived page, Effects effects)
    {
        Take(page.Items, page.Epoch, effects);
        effects.Tell(new InstancesTaken(page));
    }

    /// <summary>Reads a page of the instances with a value. The order is that of a hash of the names, so it survives a restart.</summary>
    public void Read(PageWanted page, int maxNames, int maxBytes, Effects effects)
    {
        var (items, next, bytes, isLast) = (new List<InstanceCopy>(), page.After, 0, true);
        var rest = instances.Values.Where(each => each.Acceptor.Held is not null && each.Rank > page.After);
        foreach (var instance in rest.OrderBy(each => each.Rank))
        {
            isLast = instance.Rank == next || (items.Count < maxNames && bytes < maxBytes);
            if (!isLast)
                break;
            items.Add(instance.Acceptor.Copy(instance.Name)!);
            (next, bytes) = (instance.Rank, bytes + instance.Bytes);
        }
        // The position covers the instances that have left this page for the store. Each page has it, because a receiver that restarts may
        // combine a fresh page with a last page that was read earlier.
        effects.Tell(new InstancesRead(page, next, isLast, new([.. items]), known.Marked));
    }

    public void OnMarked(RowsMarked marked)
    {
        foreach (var row in marked.Items.AsSpan())
        {
            if (!instances.TryGetValue(row.Name, out var instance))
                continue;
            Assertion.Holds(
                !instance.Acceptor.IsChosen || instance.Acceptor.Held == row.Value,
                Assertion.Agreement,
                "Two values are chosen for one name.");
            Drop(instance);
        }
    }

    /// <summary>Closes the instances that have not changed since this many earlier calls.</summary>
    public void Sweep(int idleSweeps, Effects effects)
    {
        var before = floor;
        foreach (var instance in Sorted())
        {
            if (instance.IdleSweeps++ < idleSweeps || Settle(instance, effects))
                continue;
            if (instance.Acceptor.Held is { } accepted)
            {
                effects.Tell(new Abandoned(instance.Name, accepted));
                continue;
            }
            if (instance.Acceptor.Promised > floor)
                floor = instance.Acceptor.Promised;
            Drop(instance);
        }
        if (floor > before)
            effects.Persist(new FloorRaised(floor));
    }

    /// <summary>Writes the whole state again. When these events are durable, the host may delete all earlier ones.</summary>
    public void Checkpoint(Effects effects)
    {
        effects.Persist(new FloorRaised(ceiling > floor ? ceiling : floor));
        foreach (var instance in Sorted())
        {
            foreach (var @event in instance.Acceptor.Restate())
                effects.Persist(new InstanceChanged(instance.Name, @event));
        }
    }

    public void Recover(Event @event)
    {
        switch (@event)
        {
            case FloorRaised e when e.Floor > floor:
                floor = e.Floor;
                break;
            // Compaction may have left only the later events of a dropped instance. Such a half must not vote.
            case InstanceChanged e when instances.ContainsKey(e.Name) || !known.IsMarked(e.Name):
                var instance = instances.GetValueOrDefault(e.Name) ?? new Instance(e.Name);
                instance.Acceptor.Recover(e.Change);
                Keep(instance);
                break;
        }
    }

    /// <summary>Offers the chosen values to the learner again, because it may have lost them.</summary>
    public void HandOver(Effects effects)
    {
        foreach (var instance in Sorted().Where(each => each.Acceptor.IsChosen))
            Settle(instance, effects);
    }

    public void Write(CanonicalWriter writer)
    {
        writer.Ballot(floor);
        writer.Ballot(ceiling);
        writer.Number((ulong)exactNames);
        writer.Number((ulong)instances.Count);
        foreach (var instance in Sorted())
        {
            writer.Text(instance.Name);
            instance.Acceptor.Write(writer);
            writer.Number((ulong)instance.IdleSweeps);
        }
    }

    public void Read(ref CanonicalReader reader)
    {
        Sorted().ForEach(Drop);
        floor = reader.Ballot();
        ceiling = reader.Ballot();
        exactNames = (int)reader.Number();
        for (var count = reader.Number(); count > 0; count--)
        {
            var instance = new Instance(reader.Text());
            instance.Acceptor.Read(ref reader);
            Keep(instance);
            instance.IdleSweeps = (int)reader.Number();
        }
    }

    // Returns true if the instance needs no proposer.
    private bool Settle(Instance instance, Effects effects)
    {
        if (known.IsMarked(instance.Name))
            Drop(instance);
        else if (instance.Acceptor is { IsChosen: true, Held: { } value })
            effects.Tell(new HandedOver(new ChosenRow(instance.Name, value)));
        else
            return false;
        return true;
    }

    private void Finish(Instance instance, Effects effects)
    {
        foreach (var effect in step)
        {
            if (effect is Effect.Send send)
            {
                effects.Send(send.To, send.Message);
            }
            else if (effect is Effect.Persist { Event: var change })
            {
                if (change is Promised promise)
                    Cover(instance.Name, promise, effects);
                // The learner stores the chosen value. After a crash before that, the votes in the journal are still valid.
                else if (change is not ValueChosen)
                    effects.Persist(new InstanceChanged(instance.Name, change));
                Keep(instance);
            }
        }
        step.Clear();
    }

    // The outbox holds a Promise until all earlier events are durable, so also until its ceiling is.
    private void Cover(string name, Promised promise, Effects effects)
    {
        if (blocks is null || exactNames > 0)
        {
            effects.Persist(new InstanceChanged(name, promise));
            if (exactNames > 0 && !IsOpen(name))
                exactNames--;
        }
        else if (promise.Ballot > ceiling)
        {
            ceiling = blocks.EndOf(promise.Ballot);
            effects.Persist(new FloorRaised(ceiling));
        }
    }

    private void Keep(Instance instance)
    {
        instances[instance.Name] = instance;
        instance.IdleSweeps = 0;
        Resize(instance, ChosenRow.BytesOf(instance.Name) + (instance.Acceptor.Held?.Bytes.Length ?? 0));
    }

    private void Drop(Instance instance)
    {
        instances.Remove(instance.Name);
        Resize(instance, 0);
    }

    private void Resize(Instance instance, int bytes)
    {
        var chosenBytes = instance.Acceptor.IsChosen ? bytes : 0;
        Bytes += bytes - instance.Bytes;
        ChosenBytes += chosenBytes - instance.ChosenBytes;
        (instance.Bytes, instance.ChosenBytes) = (bytes, chosenBytes);
    }

    private List<Instance> Sorted() => [.. instances.Values.OrderBy(instance => instance.Name, StringComparer.Ordinal)];

    private sealed class Instance(string name)
    {
        public string Name => name;

        public Acceptor Acceptor { get; } = new();

        /// <summary>The place in the pages. It is never 0, which stands for the beginning.</summary>
        public ulong Rank => field == 0 ? field = XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(name)) | 1 : field;

        public int IdleSweeps { get; set; }

        public int Bytes { get; set; }

        public int ChosenBytes { get; set; }
    }
}
