using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Server;

/// <summary>Opens a session for a client, or attaches the client to its old session.</summary>
internal sealed class Handshake(ZooKeeperServer server, LocalTree local)
{
    private const int PasswordBytes = 16;

    /// <summary>Answers the client's first frame. Returns null if the client must try another server, or has lost its session.</summary>
    /// <exception cref="FormatException">The frame is malformed.</exception>
    public async Task<Connection?> ConnectAsync(IClientLink link, byte[] hello)
    {
        var (request, readOnly) = Read(hello);
        var mode = server.Mode;
        if (mode == ServingMode.None || (mode == ServingMode.ReadOnly && readOnly != true))
            return null;
        if (IsBehind(request))
        {
            if (mode == ServingMode.Full && await HasExpiredAsync(request).ConfigureAwait(false))
                await AnswerAsync(link, new ConnectResponse(0, 0, 0, new byte[PasswordBytes]), readOnly, mode).ConfigureAwait(false);
            return null;
        }
        lock (local.Gate)
        {
            if (request.SessionId == 0 && server.Options.MaxSessions is > 0 and var max && local.Tree?.Sessions.Count >= max)
            {
                server.Log.OnLimit("max-sessions", $"There are {max} sessions, and no new ones are opened");
                return null;
            }
        }
        var (minMs, maxMs) = server.Options.SessionTimeoutsMs;
        request = request with { Timeout = Math.Clamp(request.Timeout, minMs, maxMs) };
        var beganAt = server.NowMs;
        var session = mode == ServingMode.Full ? await OpenAsync(request).ConfigureAwait(false) : OpenReadOnly(request);
        if (session is null)
            return null;

        var response = new ConnectResponse(0, session.TimeoutMs, session.Session, session.Password);
        await AnswerAsync(link, response, readOnly, mode).ConfigureAwait(false);
        if (session.Session == 0)
            return null;

        var connection = new Connection(server, local, link, session, mode == ServingMode.ReadOnly)
        {
            HeardAt = server.NowMs,
            LoggedAt = beganAt,
            Buffers = server.Memory.Buffers.NewPart(),
            WatchBytes = server.Memory.WatchBytes.NewPart(),
        };
        lock (local.Gate)
        {
            // The session may have moved on, or ended, while the answer was on its way.
            if (server.Mode != mode || (mode == ServingMode.Full && local.Tree?.Session(session.Session)?.Attachment != session.Attachment))
                return null;
            local.Add(connection);
        }
        return connection;
    }

    private static (ConnectRequest Request, bool? ReadOnly) Read(byte[] hello)
    {
        var reader = new RecordReader(hello);
        return (ConnectRequest.Read(ref reader), reader.Remaining > 0 ? reader.Bool() : null);
    }

    private static async Task AnswerAsync(IClientLink link, ConnectResponse response, bool? readOnly, ServingMode mode)
    {
        var answer = new RecordWriter();
        answer.Write(0);
        response.Write(answer);
        // Old clients send no such flag, and expect none.
        if (readOnly is not null)
            answer.Write(mode == ServingMode.ReadOnly);
        answer.Patch(0, answer.Length - sizeof(int));
        await link.SendAsync(answer.Written).ConfigureAwait(false);
    }

    private bool IsBehind(ConnectRequest request)
    {
        lock (local.Gate)
            return request.LastZxidSeen > local.Zxid;
    }

    // After a linearizable read, the tree has every session that a client can know. If the cluster has lost its data, no server will ever
    // reach the client's zxid, so the client would otherwise try for ever.
    private async Task<bool> HasExpiredAsync(ConnectRequest request)
    {
        await server.SyncAsync().ConfigureAwait(false);
        lock (local.Gate)
        {
            if (local.Tree is not { } tree)
                return false;
            if (request.LastZxidSeen > local.Zxid)
                server.Log.OnClientAhead(request.LastZxidSeen, local.Zxid);
            return request.SessionId != 0 && tree.Session(request.SessionId)?.Password.AsSpan().SequenceEqual(request.Password) != true;
        }
    }

    private async Task<SessionResult> OpenAsync(ConnectRequest request)
    {
        (CommandKind Kind, IRecord Command) entry = request.SessionId == 0
            ? (CommandKind.OpenSession, new OpenSession(server.Ensemble.Number, request.Timeout, server.Platform.UniqueBytes(PasswordBytes)))
            : (CommandKind.AttachSession, new AttachSession(request.SessionId, request.Password, request.Timeout));
        var result = await server.ApplyAsync(entry.Kind, entry.Command).ConfigureAwait(false);
        var reader = new RecordReader(result.Span);
        return SessionResult.Read(ref reader);
    }

    // A new session exists only on this connection. If this copy of the tree does not know an old session, another server may.
    private SessionResult? OpenReadOnly(ConnectRequest request)
    {
        if (request.SessionId == 0)
        {
            var random = BitConverter.ToInt64(server.Platform.UniqueBytes(sizeof(long)));
            var id = ((long)server.Ensemble.Number << 56) | (random & 0x00FF_FFFF_FFFF_FFFF);
            return new SessionResult(id, 0, request.Timeout, server.Platform.UniqueBytes(PasswordBytes), local.Zxid);
        }
        lock (local.Gate)
        {
            return local.Tree?.Session(request.SessionId) is { } session && session.Password.AsSpan().SequenceEqual(request.Password)
                ? new SessionResult(session.Id, session.Attachment, request.Timeout, session.Password, local.Zxid)
                : null;
        }
    }
}
