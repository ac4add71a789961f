// Only the type Stream is used. The host decides whether it is a file or memory.
#pragma warning disable RS0030

namespace Paxos.Protocol.Log;

internal interface ISnapshotSource
{
    ulong AppliedSlot { get; }

    InForce? InForce { get; }

    /// <inheritdoc cref="ILogConsumer.Ballot"/>
    Ballot Ballot => Ballot.None;

    /// <inheritdoc cref="IStateMachine.Freeze"/>
    ISnapshotView Freeze();

    /// <inheritdoc cref="IStateMachine.Restore"/>
    void Restore(Stream snapshot);
}

internal interface ISnapshotStore
{
    /// <summary>The slot of the newest snapshot, or 0.</summary>
    ulong Newest { get; }

    /// <summary>Returns the size of the snapshot of this slot in bytes, or 0 if there is none.</summary>
    long SizeOf(ulong slot);

    /// <summary>Restores the newest snapshot that is not damaged. Returns its slot, or 0 if there is none.</summary>
    ulong Load(Action<Stream> restore);

    /// <summary>
    /// Begins to write a snapshot. <see cref="SnapshotKeeper.OnWritten"/> or <see cref="SnapshotKeeper.OnFailed"/> follows.
    /// </summary>
    /// <param name="freeze">Returns the state. It is called once, before this method returns.</param>
    void Write(ulong slot, Func<ISnapshotView> freeze);

    SnapshotChunk? Read(ulong slot, ulong offset);

    /// <summary>Stores a piece of another node's snapshot. Returns false if this failed.</summary>
    bool Receive(ulong offset, Value piece);

    /// <summary>Makes the received pieces the snapshot of this slot, and restores it. Returns false if this failed.</summary>
    bool Accept(ulong slot, Action<Stream> restore);
}

/// <summary>Decides when a node writes, sends and installs snapshots.</summary>
internal sealed class SnapshotKeeper(Learner learner, ISnapshotSource state, ISnapshotStore store, Action<NodeId, SnapshotChunk> send)
{
    private bool isWriting;

    // The ballot of the snapshot that is being written.
    private Ballot ballot;

    // The slot of another node's snapshot whose last piece has arrived, or 0 if a piece could not be stored.
    private ulong? arrived;

    public bool HasArrived => arrived is not null;

    /// <summary>Returns the slot of the newest snapshot.</summary>
    public ulong Start(Effects effects)
    {
        var slot = store.Load(state.Restore);
        learner.Start(slot, state.InForce, effects, store.SizeOf(slot));
        return slot;
    }

    public void On(Effect.Told told)
    {
        switch (told)
        {
            case SnapshotWanted when !isWriting:
                Write();
                break;
            case SnapshotAsked m:
                Serve(m);
                break;
            case ChunkReceived m when !store.Receive(m.Offset, m.Bytes):
                arrived = 0;
                break;
            case ChunkReceived m when m.Offset + (ulong)m.Bytes.Bytes.Length == m.Total:
                arrived = m.Slot;
                break;
        }
    }

    /// <summary>
    /// Installs the snapshot of another node, if a valid one has arrived. The host calls this in the step in which the last piece arrived,
    /// because the snapshot must not undo newer entries.
    /// </summary>
    public bool Install(Effects effects)
    {
        if (arrived is not { } slot)
            return false;
        arrived = null;
        if (slot == 0 || !store.Accept(slot, state.Restore))
        {
            learner.OnRestoreFailed(effects);
            return false;
        }
        learner.OnRestored(slot, state.InForce, effects, store.SizeOf(slot));
        return true;
    }

    public void OnWritten(ulong slot, long bytes, Effects effects)
    {
        isWriting = false;
        learner.OnSnapshotDurable(slot, bytes, effects, ballot);
    }

    public void OnFailed()
    {
        isWriting = false;
        learner.OnSnapshotFailed();
    }

    // The step may have applied more slots since the learner wanted the snapshot.
    private void Write()
    {
        isWriting = true;
        ballot = state.Ballot;
        store.Write(state.AppliedSlot, state.Freeze);
    }

    // The other node gets the snapshot that it has begun with. If that one is gone, it gets the newest.
    private void Serve(SnapshotAsked asked)
    {
        var isThere = store.SizeOf(asked.Slot) > 0;
        if (store.Read(isThere ? asked.Slot : store.Newest, isThere ? asked.Offset : 0) is not { } chunk)
            return;
        List<SnapshotChunk> chunks = [chunk];
        while (chunks.Count < asked.Chunks && chunk.End < chunk.Total && store.Read(chunk.Slot, chunk.End) is { } next)
            chunks.Add(chunk = next);
        for (var i = 0; i < chunks.Count; i++)
            send(asked.To, chunks[i] with { Burst = Burst.Of(i, chunks.Count, chunk.End) });
    }
}
