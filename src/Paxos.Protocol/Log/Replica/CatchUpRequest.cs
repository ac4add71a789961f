using System.Collections.Immutable;

namespace Paxos.Protocol.Log;

internal enum CatchUpState
{
    /// <summary>The learner waits for no other node.</summary>
    Idle,

    /// <summary>It waits for entries, or for the first chunk of a snapshot if the source has trimmed them.</summary>
    Fetching,

    /// <summary>It has the first chunks of a snapshot, and waits for the next one or for the restore.</summary>
    Downloading,
}

/// <summary>What a learner that is behind has asked for. It asks one node at a time, and the next one after a timeout.</summary>
internal sealed class CatchUpRequest(RetryDelays retry, int burstPages = 1)
{
    private int turn;
    private ulong snapshotSlot;

    public CatchUpState State =>
        Source == default ? CatchUpState.Idle : snapshotSlot == 0 ? CatchUpState.Fetching : CatchUpState.Downloading;

    public NodeId Source { get; private set; }

    /// <summary>The first slot that was missing when the source was asked.</summary>
    public ulong FirstSlot { get; private set; }

    public TimeSpan Timeout { get; private set; } = retry.Base;

    /// <summary>The snapshot has arrived up to this offset, without a gap.</summary>
    public ulong ReceivedBytes { get; private set; }

    public BurstSize Bursts { get; } = new(burstPages);

    /// <param name="now">The time of the request.</param>
    /// <param name="offset">Null: the first offset that is missing.</param>
    public FetchSnapshot NextChunk(Now now = default, ulong? offset = null)
    {
        Assertion.Holds(State != CatchUpState.Idle, Assertion.Progress, "The learner asks for a chunk, but has no source.");
        Assertion.Holds(
            State == CatchUpState.Downloading || ReceivedBytes == 0,
            Assertion.Agreement,
            "A download continues with the offset of another snapshot.");
        return new FetchSnapshot(snapshotSlot, offset ?? ReceivedBytes) { MorePages = Bursts.Ask(now) - 1 };
    }

    public void FetchEntries(NodeId source, ulong firstSlot)
    {
        (Source, FirstSlot) = (source, firstSlot);
        RestartDownload();
    }

    /// <summary>The next request is due only when the entries up to this slot have arrived.</summary>
    public void Await(ulong slot) => FirstSlot = Math.Max(FirstSlot, slot);

    public void RestartDownload() => (snapshotSlot, ReceivedBytes) = (0, 0);

    public void End() => Source = default;

    /// <summary>The source has sent all missing entries.</summary>
    public void OnAnswered() => (Source, Timeout) = (default, retry.Base);

    /// <summary>Counts the chunk and returns true if it is the next one from the source.</summary>
    /// <remarks>The first chunk of another snapshot begins the transfer again.</remarks>
    public bool TryTake(NodeId from, SnapshotChunk chunk)
    {
        if (from != Source)
            return false;
        if (chunk.Slot != snapshotSlot && chunk.Offset == 0)
            (snapshotSlot, ReceivedBytes) = (chunk.Slot, 0);
        if (chunk.Slot != snapshotSlot || chunk.Offset != ReceivedBytes)
            return false;
        ReceivedBytes += (ulong)chunk.Bytes.Bytes.Length;
        return true;
    }

    /// <summary>Returns the node to ask next.</summary>
    public NodeId OnTimeout(ImmutableArray<NodeId> sources, NodeId self)
    {
        var rounds = turn / sources.Length;
        var next = NextSource(sources, self);
        // All nodes have been asked. Their answers are probably late and not lost.
        if (turn / sources.Length > rounds)
            Timeout = retry.After(Timeout);
        return next;
    }

    /// <summary>Returns this node only if there is no other.</summary>
    public NodeId NextSource(ImmutableArray<NodeId> sources, NodeId self)
    {
        for (var i = 0; i < sources.Length; i++)
        {
            var node = sources[turn++ % sources.Length];
            if (node != self && node != default)
                return node;
        }
        return self;
    }

    public void Write(CanonicalWriter writer)
    {
        writer.Node(Source);
        writer.Number(FirstSlot);
        writer.Number((ulong)turn);
        writer.Number((ulong)Timeout.Ticks);
        writer.Number(snapshotSlot);
        writer.Number(ReceivedBytes);
    }

    public void Read(ref CanonicalReader reader)
    {
        Source = reader.Node();
        FirstSlot = reader.Number();
        turn = (int)reader.Number();
        Timeout = TimeSpan.FromTicks((long)reader.Number());
        snapshotSlot = reader.Number();
        ReceivedBytes = reader.Number();
    }
}
