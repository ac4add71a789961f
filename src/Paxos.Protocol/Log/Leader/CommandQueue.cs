using System.Collections.Immutable;

namespace Paxos.Protocol.Log;

/// <summary>
/// The commands that wait for a slot at the leader. Those that arrive while other slots are under way share the next one, which saves
/// writes. The commands of one <see cref="Submit"/> stay together.
/// </summary>
internal sealed class CommandQueue(LogOptions options)
{
    private readonly Queue<(NodeId From, Submit Submit, int Size, ulong SinceMs)> waiting = new();
    private long bytes;
    private int commands;

    public bool IsEmpty => waiting.Count == 0;

    public long Bytes => bytes;

    /// <summary>True if the waiting commands fill a slot, so that it is useless to wait for more.</summary>
    public bool FillsSlot => bytes >= options.BatchBytes || commands >= options.BatchCommands;

    /// <summary>Returns false if the leader cannot take the commands. Then it tells the sender why.</summary>
    public bool TryAdd(NodeId from, Submit submit, GroupView group, Now now, Effects effects)
    {
        if (!group.HearsQuorum)
        {
            effects.SendNow(from, new Refused(submit.Id, Refusal.NoQuorum, default));
            return false;
        }
        if (bytes >= options.QueueBytes)
        {
            effects.SendNow(from, new Refused(submit.Id, Refusal.Overloaded, group.Self));
            return false;
        }
        Add(from, submit, now.MonotonicMs);
        return true;
    }

    private void Add(NodeId from, Submit submit, ulong sinceMs)
    {
        var size = 0;
        foreach (var command in submit.Commands.AsSpan())
            size += command.Bytes.Length;
        waiting.Enqueue((from, submit, size, sinceMs));
        bytes += size;
        commands += submit.Commands.Count;
    }

    public EquatableArray<Value> Take()
    {
        var batch = ImmutableArray.CreateBuilder<Value>();
        var size = 0;
        while (waiting.TryPeek(out var next)
            && (batch.Count == 0
                || (size + next.Size <= options.BatchBytes && batch.Count + next.Submit.Commands.Count <= options.BatchCommands)))
        {
            waiting.Dequeue();
            batch.AddRange(next.Submit.Commands.AsSpan());
            size += next.Size;
        }
        bytes -= size;
        commands -= batch.Count;
        Assertion.Holds(!IsEmpty || (bytes, commands) == (0, 0), Assertion.Progress, "An empty queue counts against its limits.");
        return batch.ToImmutable();
    }

    /// <summary>Refuses the commands that have waited for longer than <see cref="LogOptions.QueueWithin"/>.</summary>
    public void RefuseOverdue(NodeId leader, ulong nowMs, Effects effects)
    {
        while (waiting.TryPeek(out var oldest) && nowMs - Math.Min(oldest.SinceMs, nowMs) > (ulong)options.QueueWithin.TotalMilliseconds)
        {
            waiting.Dequeue();
            bytes -= oldest.Size;
            commands -= oldest.Submit.Commands.Count;
            effects.SendNow(oldest.From, new Refused(oldest.Submit.Id, Refusal.Overloaded, leader));
        }
    }

    public void RefuseAll(NodeId leader, Effects effects)
    {
        while (waiting.TryDequeue(out var next))
            effects.SendNow(next.From, new Refused(next.Submit.Id, Refusal.NotLeader, leader));
        bytes = 0;
        commands = 0;
    }

    public void Write(CanonicalWriter writer)
    {
        writer.Number((ulong)waiting.Count);
        foreach (var (from, submit, _, sinceMs) in waiting)
        {
            writer.Number(sinceMs);
            writer.Node(from);
            writer.Number(submit.Id);
            writer.Number((ulong)submit.Commands.Count);
            foreach (var command in submit.Commands.AsSpan())
                writer.Bytes(command.Bytes.Span);
        }
    }

    public void Read(ref CanonicalReader reader)
    {
        waiting.Clear();
        bytes = 0;
        commands = 0;
        for (var count = reader.Number(); count > 0; count--)
        {
            var sinceMs = reader.Number();
            var from = reader.Node();
            var id = reader.Number();
            var commands = new Value[(int)reader.Number()];
            for (var i = 0; i < commands.Length; i++)
                commands[i] = new Value(reader.Bytes().ToArray());
            Add(from, new Submit(id, ImmutableArray.Create(commands)), sinceMs);
        }
    }
}
