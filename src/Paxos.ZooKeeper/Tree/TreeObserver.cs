using Paxos.ZooKeeper.Records;

namespace Paxos.ZooKeeper.Tree;

/// <summary>
/// Is told what a <see cref="ReplicatedTree"/> does, under <see cref="Gate"/>. This base class has no connections.
/// </summary>
internal class TreeObserver
{
    public Lock Gate { get; } = new();

    /// <summary>Null: the node is not ready yet.</summary>
    public ReplicatedTree? Tree { get; set; }

    /// <summary>The sizes of the commands that this node has applied. −1: there was none.</summary>
    public (int Last, int Min, int Max) CommandBytes { get; private set; } = (-1, -1, -1);

    public void OnCommand(int bytes) =>
        CommandBytes = (bytes, CommandBytes.Min < 0 ? bytes : Math.Min(CommandBytes.Min, bytes), Math.Max(CommandBytes.Max, bytes));

    /// <summary>Returns the connection that waits for the replies to this batch, or null if this node has none.</summary>
    public virtual IBatchSender? Find(RequestBatch batch) => null;

    /// <summary>Publishes the events, and empties the list.</summary>
    public virtual void OnChanged(List<TreeEvent> events) => events.Clear();

    /// <summary>The session has a new connection, here or at another server.</summary>
    public virtual void OnMoved(long session, int attachment)
    {
    }

    /// <summary>Closes the session's connection, if this node has it.</summary>
    public virtual void Close(long session)
    {
    }

    /// <summary>The tree was restored from a snapshot. Events are missing, so all clients must connect again.</summary>
    public void OnRestored() => CloseAll();

    public virtual void CloseAll()
    {
    }
}

/// <summary>The connection that has sent a batch of requests.</summary>
internal interface IBatchSender
{
    void OnApplied(long zxid, ErrorCode error, ReadOnlySpan<byte> record);

    void CloseAfterReplies();

    void Close();
}

internal enum TreeEventType
{
    Created = 1,
    Deleted = 2,
    DataChanged = 3,
    ChildrenChanged = 4,
}

/// <summary>A change that clients can watch.</summary>
/// <param name="Acl">The list of the node. Only those who may read it are told.</param>
internal readonly record struct TreeEvent(TreeEventType Type, string Path, AclEntry[] Acl);
