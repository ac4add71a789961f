using Paxos.Protocol.Log;
using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Tests;

/// <summary>A copy of the tree that gets its commands from the test instead of the log. The test also decides the time.</summary>
internal sealed class LoggedTree
{
    public const int TickMs = 1000;
    public const int CleanEveryMs = 10_000;

    private ulong slot;
    private ulong timeMs = 5 * TickMs;

    public ReplicatedTree Replica { get; } = new(new TreeSettings(TickMs, CleanEveryMs));

    public ZNodeTree Nodes => Replica.Tree;

    public static LoggedTree Restore(byte[] snapshot)
    {
        var restored = new LoggedTree();
        restored.Replica.Restore(new MemoryStream(snapshot));
        return restored;
    }

    /// <summary>The number of commands that the log has left out.</summary>
    public ulong Skipped { get; set; }

    private Context Next => new(++slot, Skipped + slot, timeMs, 1_000_000 + timeMs, 0, 0);

    public SessionResult Open(int timeoutMs = 10_000) =>
        Result(CommandKind.OpenSession, new OpenSession(1, timeoutMs, [1, 2, 3]));

    public SessionResult Attach(SessionResult session, params byte[] password) =>
        Result(CommandKind.AttachSession, new AttachSession(session.Session, password, session.TimeoutMs));

    public void Touch(SessionResult session, int agoMs) =>
        Apply(CommandKind.TouchSessions, new TouchSessions(false, [session.Session], [agoMs]));

    public void TouchAll() => Apply(CommandKind.TouchSessions, new TouchSessions(true, null, null));

    /// <summary>Sends a request through the session's connection.</summary>
    public void Send(SessionResult session, RequestType type, IRecord? request = null)
    {
        var body = new RecordWriter();
        request?.Write(body);
        LoggedRequest[] requests = [new((int)type, body.Written.ToArray())];
        Apply(CommandKind.Requests, new RequestBatch(session.Session, session.Attachment, 1, 0, [], requests));
    }

    public void Create(SessionResult session, string path, int flags = 0, RequestType type = RequestType.Create) =>
        Send(session, type, new CreateRequest(path, [1], AccessRules.OpenToAll, flags));

    public void Delete(SessionResult session, string path) => Send(session, RequestType.Delete, new PathAndVersion(path, -1));

    public void RestoreCluster(int graceMs) => Replica.OnClusterRestored(TimeSpan.FromMilliseconds(graceMs), Next);

    /// <summary>Lets time pass, and everything happen that is due.</summary>
    public void Wait(int ms)
    {
        var end = timeMs + (ulong)ms;
        while (Replica.DueMs <= end)
        {
            timeMs = Math.Max(timeMs, Replica.DueMs);
            Replica.OnTime(Next);
        }
        timeMs = end;
    }

    /// <summary>Applies a command as it is in the log.</summary>
    public ReadOnlyMemory<byte> Apply(ReadOnlyMemory<byte> command) => Replica.Apply(command, Next);

    public static byte[] Encode(CommandKind kind, IRecord command) => ReplicatedTree.Encode(kind, command).ToArray();

    public byte[] Snapshot()
    {
        var snapshot = new MemoryStream();
        Replica.Freeze()(snapshot);
        return snapshot.ToArray();
    }

    /// <summary>Returns the whole state, one line for each node of the tree.</summary>
    public List<string> Describe()
    {
        var lines = Nodes.Freeze().OrderBy(node => node.Path, StringComparer.Ordinal).Select(node =>
        {
            var writer = new RecordWriter();
            node.Write(writer);
            return $"{node.Path} {Nodes.StatOf(node)} {Nodes.TotalOf(node.Path)} {Convert.ToHexString(writer.Written.Span)}";
        });
        return
        [
            $"{Replica.Zxid} {Nodes.Count} {Nodes.DataSize} {Nodes.EphemeralCount}",
            .. Replica.Sessions.Select(session => $"{session.Id} {session.DueMs} {session.Attachment}"),
            .. lines,
        ];
    }

    public ReadOnlyMemory<byte> Apply(CommandKind kind, IRecord command) => Apply(Encode(kind, command));

    private SessionResult Result(CommandKind kind, IRecord command)
    {
        var reader = new RecordReader(Apply(kind, command).Span);
        return SessionResult.Read(ref reader);
    }
}
