using System.Net;
using System.Net.Sockets;
using Paxos.Actors.Limits;
using Paxos.Actors.Platforms;
using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Server;

/// <summary>A request as it came from the client.</summary>
/// <param name="ArrivedAtMs">By the real clock, for statistics only.</param>
internal readonly record struct ClientRequest(int Xid, RequestType Type, byte[] Body, long ArrivedAtMs);

/// <summary>
/// ZooKeeper's request processor, for one connection after its handshake. Requests are served in their order: writes go to the atomic
/// broadcast, which is the log, and reads use this node's copy of the replicated tree.
/// All members need <see cref="TreeObserver.Gate"/>, except those that say otherwise.
/// </summary>
internal sealed class Connection : IBatchSender
{
    // A client that sends faster than it is served must wait. So must one that does not read its replies.
    private const int MaxWaiting = 5000;
    private const int MaxWaitingBytes = 4 * 1024 * 1024;
    private const int MaxUnsentBytes = 4 * 1024 * 1024;

    // A client that reads no events while many nodes change is disconnected.
    private const int MaxUnsentEventBytes = 64 * 1024 * 1024;

    // The approximate size of a waiting request without its body.
    private const int RequestBytes = 64;

    // The log and the other connections wait while this connection is served.
    private const int MaxTurnMs = 10;

    // The log has them with each write of this connection, and has room for 16 KiB more than the largest request.
    private const int MaxCredentialBytes = 8 * 1024;

    private readonly ZooKeeperServer server;
    private readonly LocalTree local;
    private readonly IClientLink link;
    private readonly ReadProcessor reads;
    private readonly WriteProcessor writes;
    private readonly Queue<ClientRequest> waiting = [];
    private RecordWriter outgoing = new(1024);
    private RecordWriter spare = new(1024);
    private TaskCompletionSource? room;
    private SaslExchange? sasl;
    private bool isSending;
    private bool isBusy;
    private bool closesAfterReplies;
    private int waitingBytes;
    private int sendingBytes;

    /// <param name="isReadOnly">True: there is no leader, so the client can only read.</param>
    public Connection(ZooKeeperServer server, LocalTree local, IClientLink link, SessionResult session, bool isReadOnly)
    {
        (this.server, this.local, this.link, IsReadOnly) = (server, local, link, isReadOnly);
        (Session, Attachment, TimeoutMs) = (session.Session, session.Attachment, session.TimeoutMs);
        Address = link.Address;
        Credentials = [new Credential(AccessRules.Ip, (Address.Address.IsIPv4MappedToIPv6 ? Address.Address.MapToIPv4() : Address.Address).ToString())];
        reads = new ReadProcessor(this, local);
        writes = new WriteProcessor(this, server, local);
        if (link.Subject is { } subject)
            TryAdd(new Credential(AccessRules.X509, subject));
    }

    public long Session { get; }

    /// <summary>Counts the connections that the session has had.</summary>
    public int Attachment { get; }

    public int TimeoutMs { get; }

    public bool IsReadOnly { get; }

    public bool IsClosed { get; private set; }

    public bool UsesTls => link.UsesTls;

    public bool ExistsNeedsRead => server.Options.ExistsNeedsRead;

    public IPEndPoint Address { get; }

    /// <summary>Replaced and never changed.</summary>
    public Credential[] Credentials { get; private set; }

    /// <summary>When the client was last heard. Any thread may use it.</summary>
    public long HeardAt { get; set; }

    /// <summary>
    /// The last contact with the client that is in the log. The session lasts for its timeout and half a tick from then.
    /// </summary>
    public long LoggedAt { get; set; }

    /// <summary>This connection's part of <see cref="ClientMemory.Buffers"/>. Null: only its own limits apply.</summary>
    public SharedBuffer.Part? Buffers { get; init; }

    /// <summary>This connection's part of <see cref="ClientMemory.WatchBytes"/>. Null: only the number of watches is limited.</summary>
    public SharedBuffer.Part? WatchBytes { get; init; }

    /// <summary>The most that may wait in all connections together.</summary>
    public long MaxBufferedBytes => server.Memory.Buffers.MaxBytes;

    public RequestCounts Counts { get; } = new();

    public DateTimeOffset OpenedAt { get; } = Platform.Real.Time.GetUtcNow();

    public int Waiting => waiting.Count + writes.Count;

    /// <summary>Completes when the client may send more.</summary>
    public Task HasRoom => !IsFull || IsClosed
        ? Task.CompletedTask
        : (room ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    private bool IsAuthenticated =>
        !server.Options.EnforcesAuth || Array.Exists(Credentials, credential => server.Options.AuthSchemes.Contains(credential.Scheme));

    private bool IsFull =>
        Waiting > MaxWaiting || waitingBytes > MaxWaitingBytes || outgoing.Length > MaxUnsentBytes || Buffers is { IsFull: true };

    // A connection without unsent bytes is always served, because only that releases the bytes of its requests.
    private bool MustSendFirst => outgoing.Length > MaxUnsentBytes || (outgoing.Length + sendingBytes > 0 && Buffers is { IsFull: true });

    /// <summary>
    /// Returns true if the session may have ended in the log, because this server could not report the client. Then the client must not be
    /// served. Otherwise it would rely on its ephemeral nodes while another client has its lock.
    /// </summary>
    public bool MayHaveEnded(long now) =>
        now - (IsReadOnly ? HeardAt : LoggedAt) > TimeoutMs + (server.Options.Tick.TotalMilliseconds / 4);

    /// <summary>Takes the client's next requests.</summary>
    public void Receive(List<ClientRequest> requests)
    {
        foreach (var request in requests)
        {
            if (closesAfterReplies)
                break;
            Counts.OnReceived();
            server.Counts.OnReceived();
            waitingBytes += request.Body.Length;
            if (request.Type is RequestType.Auth or RequestType.Sasl || !Enum.IsDefined(request.Type))
                AnswerAtOnce(request);
            else if (!IsAuthenticated)
                RefuseStranger(request);
            else
                waiting.Enqueue(request);
        }
        CountBytes();
        Continue();
    }

    /// <summary>Returns false if the client has too many watches.</summary>
    public bool MayWatch(int watches)
    {
        if (WatchBytes is { IsFull: true })
        {
            server.Log.OnLimit("max-watch-bytes", $"{Address} has watches of {WatchBytes.Bytes} bytes, and gets no more");
            return false;
        }
        if (server.Options.MaxWatchesPerConnection is var max && (max == 0 || watches < max))
            return true;
        server.Log.OnLimit("max-watches-per-connection", $"{Address} has {watches} watches, and gets no more");
        return false;
    }

    /// <summary>Returns true if the next reply is one to a request of this batch.</summary>
    public bool Awaits(long batch) => writes.OldestBatch == batch;

    /// <summary>The next request of the batch was applied to the tree.</summary>
    /// <param name="record">Only if there is no error.</param>
    public void OnApplied(long zxid, ErrorCode error, ReadOnlySpan<byte> record)
    {
        var (batch, request) = writes.TakeOldest();
        server.GroupCommit.OnReplied();
        // Nothing follows the reply to the end of the session.
        if (!closesAfterReplies)
            Reply(request, zxid, error, record);
        if (!Awaits(batch))
            Continue();
    }

    public void Send(TreeEventType type, string path)
    {
        // No event follows the last reply.
        if (closesAfterReplies)
            return;
        if (outgoing.Length > MaxUnsentEventBytes)
        {
            // Only the link, because the caller is still going through the watches. The rest follows when the next read or write fails.
            link.Close();
            return;
        }
        var start = Begin(-1, -1, ErrorCode.Ok);
        new WatcherEvent((int)type, 3, path).Write(outgoing);
        End(start, isReply: false);
    }

    /// <summary>Sends a reply.</summary>
    /// <param name="record">Ignored if there is an error, except with SASL.</param>
    public void Reply(in ClientRequest request, long zxid, ErrorCode error, ReadOnlySpan<byte> record)
    {
        var start = Begin(request.Xid, zxid, error);
        // The Java client reads a token from every SASL reply, even after an error.
        if (error == ErrorCode.Ok || request.Type == RequestType.Sasl)
            outgoing.WriteRaw(record);
        waitingBytes -= request.Body.Length;
        End(start, isReply: true);
        Counts.OnReplied(request, zxid);
        server.Counts.OnReplied(request, zxid);
    }

    /// <summary>Closes the connection when all replies are sent.</summary>
    public void CloseAfterReplies()
    {
        closesAfterReplies = true;
        waiting.Clear();
        if (!isSending && outgoing.Length == 0)
            Close();
    }

    public void Close()
    {
        if (IsClosed)
            return;
        IsClosed = true;
        room?.TrySetResult();
        local.Remove(this);
        Buffers?.Close();
        WatchBytes?.Close();
        link.Close();
    }

    private void CountBytes()
    {
        var bytes = (long)waitingBytes + (Waiting * RequestBytes) + outgoing.Length + sendingBytes;
        if (Buffers is not { } part || server.Memory.TryHold(part, bytes, Address))
            return;
        closesAfterReplies = true;
        waiting.Clear();
        outgoing.Clear();
        // The rest follows later, because the caller may be going through the watches.
        link.Close();
        link.Start(() =>
        {
            lock (local.Gate)
                Close();
            return Task.CompletedTask;
        });
    }

    private void AnswerAtOnce(in ClientRequest request)
    {
        var (error, answer) = (ErrorCode.Unimplemented, new RecordWriter());
        try
        {
            var reader = new RecordReader(request.Body);
            if (request.Type == RequestType.Auth)
                error = Authenticate(AuthRequest.Read(ref reader));
            else if (request.Type == RequestType.Sasl)
                error = Authenticate(SaslToken.Read(ref reader), answer);
        }
        catch (FormatException)
        {
            error = ErrorCode.MarshallingError;
        }
        Reply(request, 0, error, answer.Written.Span);
        if (error != ErrorCode.Ok)
            CloseAfterReplies();
    }

    // As Apache's server does with the first request that is not one to authenticate.
    private void RefuseStranger(in ClientRequest request)
    {
        server.Log.OnNotAuthenticated(Address.Address, server.Options.AuthSchemes);
        Reply(request, 0, ErrorCode.NotAuthenticated, default);
        CloseAfterReplies();
    }

    private ErrorCode Authenticate(AuthRequest request)
    {
        var error = Authentication.Check(request, link.Subject, server.Options, out var added);
        return error == ErrorCode.Ok && !TryAdd(added) ? ErrorCode.AuthFailed : error;
    }

    private ErrorCode Authenticate(SaslToken token, RecordWriter answer)
    {
        sasl ??= new SaslExchange(server.Options.SaslUsers, server.Platform.UniqueName());
        var isAccepted = sasl.TryAnswer(token.Token, out var next, out var user) && (user is not { } known || TryAdd(known));
        new SaslToken(isAccepted ? next : null).Write(answer);
        return isAccepted ? ErrorCode.Ok : ErrorCode.AuthFailed;
    }

    // Returns false if the connection has too many users.
    private bool TryAdd(params ReadOnlySpan<Credential> added)
    {
        Credential[] all = [.. Credentials.Union(added.ToArray()).OrderBy(credential => credential.JavaOrder)];
        var encoded = new RecordWriter();
        foreach (var credential in all)
            new CredentialEntry(credential.Scheme, credential.Id).Write(encoded);
        if (encoded.Length > MaxCredentialBytes)
            return false;
        // The pending batch goes first, because earlier writes must not get the permissions of the new users.
        writes.Submit();
        Credentials = all;
        return true;
    }

    private void Continue()
    {
        try
        {
            ServeWaiting();
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The log calls this method while it applies a command. An exception would become the result of the command on this node only.
            server.Log.OnBug(e);
            Close();
        }
        if (room is { } reader && !IsFull)
        {
            room = null;
            reader.TrySetResult();
        }
    }

    private void ServeWaiting()
    {
        if (waiting.Count == 0)
            return;
        var start = server.NowMs;
        while (!isBusy && !IsClosed && !closesAfterReplies && !MustSendFirst && waiting.TryPeek(out var next))
        {
            if (IsReadOnly && (WriteProcessor.IsWrite(next.Type) || next.Type == RequestType.Sync))
            {
                RefuseWrite(waiting.Dequeue());
            }
            else if (WriteProcessor.IsWrite(next.Type))
            {
                if (!writes.HasRoom)
                    return;
                writes.Gather(waiting);
            }
            else if (writes.Count > 0)
            {
                return;
            }
            else if (next.Type == RequestType.Sync)
            {
                waiting.Dequeue();
                isBusy = true;
                _ = SyncAsync(next);
            }
            else
            {
                waiting.Dequeue();
                reads.Serve(next);
                server.GroupCommit.OnRead();
                if (server.NowMs - start > MaxTurnMs)
                    Pause();
            }
        }
    }

    private void Pause()
    {
        isBusy = true;
        link.Start(() =>
        {
            lock (local.Gate)
            {
                isBusy = false;
                Continue();
            }
            return Task.CompletedTask;
        });
    }

    // The session is not in the log, so its end needs no leader.
    private void RefuseWrite(ClientRequest request)
    {
        var isEnd = request.Type == RequestType.CloseSession;
        Reply(request, local.Zxid, isEnd ? ErrorCode.Ok : ErrorCode.NotReadOnly, default);
        if (isEnd)
            CloseAfterReplies();
    }

    // A read that asks a quorum: later reads on this connection see everything that was acknowledged before.
    private async Task SyncAsync(ClientRequest request)
    {
        try
        {
            await server.SyncAsync().ConfigureAwait(false);
            lock (local.Gate)
            {
                isBusy = false;
                reads.Serve(request);
                Continue();
            }
        }
        catch (Exception e)
        {
            server.OnFailed(this, e);
        }
    }

    private int Begin(int xid, long zxid, ErrorCode error)
    {
        var start = outgoing.Length;
        outgoing.Write(0);
        new ReplyHeader(xid, zxid, (int)error).Write(outgoing);
        return start;
    }

    private void End(int start, bool isReply)
    {
        outgoing.Patch(start, outgoing.Length - start - sizeof(int));
        CountBytes();
        if (isSending || IsClosed)
            return;
        isSending = true;
        // One change can cause events for thousands of connections.
        if (isReply)
            link.StartShort(SendAsync);
        else
            link.Start(SendAsync);
    }

    private async Task SendAsync()
    {
        try
        {
            RecordWriter ready;
            lock (local.Gate)
            {
                if (IsClosed)
                    return;
                (ready, outgoing) = (outgoing, spare);
                outgoing.Clear();
                sendingBytes = ready.Length;
                Continue();
            }
            await link.SendAsync(ready.Written).ConfigureAwait(false);
            lock (local.Gate)
            {
                // Otherwise an idle connection would keep its largest reply.
                ready.Clear();
                spare = ready;
                sendingBytes = 0;
                CountBytes();
                Continue();
                isSending = outgoing.Length > 0;
                // Not a loop, because a client that keeps reading would keep this thread from the log.
                if (isSending)
                    link.Start(SendAsync);
                else if (closesAfterReplies)
                    Close();
            }
        }
        catch (Exception e) when (e is SocketException or IOException or ObjectDisposedException)
        {
            lock (local.Gate)
                Close();
        }
    }
}
