using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Server;

/// <summary>
/// Passes the writes of one connection to the atomic broadcast in numbered batches, and keeps them until the tree has applied them. Callers
/// must hold <see cref="TreeObserver.Gate"/>.
/// </summary>
internal sealed class WriteProcessor(Connection connection, ZooKeeperServer server, LocalTree local)
{
    // The log refuses commands if too many bytes wait, and then their clients are disconnected. So one client must not fill much of it.
    private const int MaxBatchBytes = 128 * 1024;
    private const int MaxBatchRequests = 1000;

    // The type and the length of a request in a batch.
    private const int LoggedHeaderBytes = 2 * sizeof(int);

    // The limit of a connection's batches in progress. Several batches let more requests share a slot and its disk write.
    private const int MaxBatches = 4;

    private readonly Queue<(long Batch, ClientRequest Request)> inLog = [];

    // The requests of the last batch, while it waits for the group commit. They are in inLog too.
    private readonly List<LoggedRequest> pending = [];
    private int pendingBytes;
    private long lastBatch;
    private Task lastLogged = Task.CompletedTask;

    /// <summary>The number of writes that are not applied yet.</summary>
    public int Count => inLog.Count;

    /// <summary>The batch of the oldest write that is not applied yet. Null: there is none.</summary>
    public long? OldestBatch => inLog.TryPeek(out var oldest) ? oldest.Batch : null;

    /// <summary>False if the next write must wait until a batch is applied.</summary>
    public bool HasRoom => pending.Count > 0 || OldestBatch is not { } oldest || lastBatch - oldest < MaxBatches - 1;

    public static bool IsWrite(RequestType type) => type
        is RequestType.CloseSession or RequestType.Create or RequestType.Create2 or RequestType.CreateContainer or RequestType.CreateTtl
        or RequestType.Delete or RequestType.SetData or RequestType.SetAcl or RequestType.Check or RequestType.Multi or RequestType.Reconfig;

    public (long Batch, ClientRequest Request) TakeOldest() => inLog.Dequeue();

    /// <summary>Moves the writes at the head of the queue into one batch, so that a client with many requests is not slowed down.</summary>
    public void Gather(Queue<ClientRequest> waiting)
    {
        if (pending.Count == 0)
        {
            lastBatch++;
            server.GroupCommit.Add(Submit);
        }
        var count = 0;
        for (; waiting.TryPeek(out var next) && IsWrite(next.Type); count++)
        {
            if (pending.Count == MaxBatchRequests || (pending.Count > 0 && pendingBytes + next.Body.Length >= MaxBatchBytes))
            {
                Submit();
                break;
            }
            pendingBytes += next.Body.Length;
            pending.Add(new LoggedRequest((int)next.Type, next.Body));
            inLog.Enqueue((lastBatch, waiting.Dequeue()));
        }
        server.GroupCommit.OnWrites(count);
    }

    /// <summary>Passes the batch that waits for the group commit to the log.</summary>
    public void Submit()
    {
        if (pending.Count == 0)
            return;
        var batch = new RequestBatch(
            connection.Session,
            connection.Attachment,
            lastBatch,
            (int)server.Options.ForRequests,
            [.. connection.Credentials.Select(credential => new CredentialEntry(credential.Scheme, credential.Id))],
            [.. pending]);
        var command = ReplicatedTree.Encode(CommandKind.Requests, batch, pendingBytes + (pending.Count * LoggedHeaderBytes));
        pending.Clear();
        pendingBytes = 0;
        lastLogged = command.Length > LargeBatches.MaxCommandBytes
            ? LogInPartsAsync(batch, command[1..], lastLogged)
            : LogAsync(lastBatch, command, lastLogged);
    }

    private async Task LogInPartsAsync(RequestBatch batch, ReadOnlyMemory<byte> encoded, Task earlier)
    {
        try
        {
            // The caller holds the gate, and goes on using the connection.
            await earlier.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            foreach (var part in LargeBatches.Split(batch, encoded).TakeWhile(_ => !connection.IsClosed))
            {
                var sentAt = server.NowMs;
                await server.AtomicBroadcast.ApplyAsync(ReplicatedTree.Encode(CommandKind.BatchPart, part, part.Bytes!.Length)).ConfigureAwait(false);
                // The client's pings wait behind this request, so each part renews the session instead.
                lock (local.Gate)
                    (connection.HeardAt, connection.LoggedAt) = (Math.Max(connection.HeardAt, sentAt), Math.Max(connection.LoggedAt, sentAt));
            }
            lock (local.Gate)
            {
                // The batch was not applied, so its requests get no reply. The client tries again on a new connection.
                if (OldestBatch <= batch.Number)
                    connection.Close();
            }
        }
        catch (Exception e)
        {
            server.OnFailed(connection, e);
        }
    }

    private async Task LogAsync(long batch, ReadOnlyMemory<byte> command, Task earlier)
    {
        try
        {
            var sentAt = server.Time.GetTimestamp();
            while (ReplicatedTree.IsTooEarly(await server.AtomicBroadcast.ApplyAsync(command).ConfigureAwait(false)))
            {
                await earlier.ConfigureAwait(false);
                if (connection.IsClosed)
                    return;
            }
            lock (local.Gate)
            {
                server.GroupCommit.OnLogged(server.Time.GetElapsedTime(sentAt));
                // Usually, the tree has sent the replies by now. It has not if the node had to start from a snapshot.
                if (OldestBatch <= batch)
                    connection.Close();
            }
        }
        catch (Exception e)
        {
            server.OnFailed(connection, e);
        }
    }
}
