using Paxos.Actors.Platforms;
using Paxos.Actors.Settings;
using Paxos.Actors.StateMachines;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.ZooKeeper.Records;
using SessionState = Paxos.ZooKeeper.Records.SessionState;

namespace Paxos.ZooKeeper.Tree;

/// <summary>The first byte of each command in the log.</summary>
internal enum CommandKind : byte
{
    OpenSession = 1,
    AttachSession = 2,
    TouchSessions = 3,
    Requests = 4,
    SetMembers = 5,
    ImportPart = 6,
    FinishImport = 7,
    BatchPart = 8,
}

/// <summary>The last zxid in a snapshot, and when this node has written or read the snapshot.</summary>
internal sealed record SnapshotMark(long Zxid, DateTimeOffset At);

/// <summary>The state machine of ZooKeeper: the tree and the sessions. Every node has a copy.</summary>
internal sealed class ReplicatedTree(TreeSettings settings)
    : StateMachine<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>, IMeasuredMachine<ReadOnlyMemory<byte>>
{
    public const string Group = ServiceGroups.ZooKeeper;

    private const int MaxCleaned = 10_000;

    // The first zxid of epoch 1.
    private const long FirstZxid = 1L << 32;

    // For each SkippedVersions that the log has left out, the tree leaves out this many zxids, which are 65,536 epochs.
    private const long SkippedZxids = 1L << 48;
    private const ulong SkippedVersions = 1UL << 40;

    // After a restore, the zxids begin at the log's index times this, because one command may use many zxids.
    private const long ZxidsPerIndex = 512;
    private const int SessionBytes = 256;

    // Leaves room for the zxids that follow.
    private const long MaxImportedZxid = long.MaxValue / 2;

    // Stands for the last batch after an older snapshot, which does not contain it. Any batch may follow.
    private const long AnyBatch = long.MaxValue - 1;

    private const string NotEmpty = "The ensemble already has nodes. Import into a new cluster, before clients use it.";
    private const string Replaced = "Another import has begun since, or this one has paused for too long.";

    private readonly Dictionary<long, SessionState> sessions = [];
    private readonly SortedSet<(long DueMs, long Session)> byDue = [];

    // The number of the last batch that the current connection of each session had in the log.
    private readonly Dictionary<long, long> lastBatches = [];
    private readonly LargeBatches large = new();
    private readonly List<TreeEvent> events = [];
    private readonly RecordWriter result = new();
    private ZNodeTree tree = new();
    private TreeWriter? writer;
    private TreeImport? import;

    // Replaced when a server begins to use this copy.
    private TreeObserver local = new();
    private long nextCheckMs = long.MaxValue;

    // No ephemeral node is created before this log time. 0: there is no grace period.
    private long graceUntilMs;

    // Not replicated, because it only decides which connections this server closes.
    private readonly HashSet<long> refusedInGrace = [];

    public ZNodeTree Tree => tree;

    /// <summary>The last zxid that was used.</summary>
    public long Zxid { get; private set; } = FirstZxid;

    /// <summary>The last snapshot or backup that this node wrote or read, or null. Only monitoring uses it, so it is not replicated.</summary>
    public SnapshotMark? LastSnapshot { get; private set; }

    public IReadOnlyCollection<SessionState> Sessions => sessions.Values;

    /// <summary>The lines of /zookeeper/config for the members of the cluster.</summary>
    public IReadOnlyList<string> Members => Writer.Ensemble.Members!;

    /// <summary>Returns a command as it is in the log.</summary>
    /// <param name="extraBytes">Room for a large command, so that the buffer need not grow.</param>
    public static ReadOnlyMemory<byte> Encode(CommandKind kind, IRecord command, int extraBytes = 0)
    {
        var writer = new RecordWriter(RecordWriter.DefaultBytes + extraBytes);
        writer.WriteRaw([(byte)kind]);
        command.Write(writer);
        return writer.Written;
    }

    /// <summary>Returns true if the batch was not applied, because an earlier one of the same connection has not come yet.</summary>
    public static bool IsTooEarly(ReadOnlyMemory<byte> result) => result.Length == 0;

    /// <summary>Null: there is no such session.</summary>
    public SessionState? Session(long id) => sessions.GetValueOrDefault(id);

    public override ulong DueMs =>
        (ulong)Math.Min(Math.Min(byDue.Count == 0 ? long.MaxValue : byDue.Min.DueMs, nextCheckMs), graceUntilMs > 0 ? graceUntilMs : long.MaxValue);

    public long SizeBytes => tree.MemoryBytes + (import?.Tree.MemoryBytes ?? 0) + ((long)sessions.Count * SessionBytes) + large.Bytes;

    // Each request and each part of an import is checked when it is executed, so that its client gets the error in its own protocol.
    public bool MayGrow(ReadOnlyMemory<byte> command) => false;

    internal override bool IsBuiltIn => true;

    internal override Value ReplicatedSettings { get => settings.Encode(); set => settings = TreeSettings.Decode(value); }

    private TreeWriter Writer => writer ??= new TreeWriter(tree);

    /// <summary>
    /// From now on, the server reads this copy and is told about changes. The log calls it, between two commands.
    /// </summary>
    /// <returns>False: the server uses this copy already.</returns>
    public bool Serve(TreeObserver server)
    {
        if (local == server)
            return false;
        lock (server.Gate)
        {
            local = server;
            server.Tree = this;
            server.CloseAll();
        }
        return true;
    }

    public override ReadOnlyMemory<byte> Apply(ReadOnlyMemory<byte> command, in Context context)
    {
        lock (local.Gate)
        {
            events.Clear();
            result.Clear();
            SkipZxids(context);
            local.OnCommand(command.Length);
            Writer.RefusedInGrace = graceUntilMs > 0 ? refusedInGrace : null;
            var reader = RecordReader.Sharing(command);
            switch ((CommandKind)reader.Take(1)[0])
            {
                case CommandKind.OpenSession:
                    Open(Records.OpenSession.Read(ref reader), context).Write(result);
                    break;
                case CommandKind.AttachSession:
                    Attach(Records.AttachSession.Read(ref reader), context).Write(result);
                    break;
                case CommandKind.TouchSessions:
                    Touch(Records.TouchSessions.Read(ref reader), context);
                    break;
                case CommandKind.Requests:
                    // The nodes compare their results.
                    if (TryExecute(RequestBatch.Read(ref reader), context))
                        result.Write(Zxid);
                    break;
                case CommandKind.BatchPart:
                    Add(Records.BatchPart.Read(ref reader), context);
                    break;
                case CommandKind.SetMembers:
                    var lines = Given(Records.SetMembers.Read(ref reader).Lines);
                    Writer.SetMembers([.. lines.Select(line => Given(line))], Next(context), events);
                    local.OnChanged(events);
                    break;
                case CommandKind.ImportPart:
                    new ImportResult(Import(Records.ImportPart.Read(ref reader), context)).Write(result);
                    break;
                case CommandKind.FinishImport:
                    new ImportResult(Import(Records.FinishImport.Read(ref reader), context)).Write(result);
                    break;
            }
            AwaitCheck(context);
            return result.Written.ToArray();
        }
    }

    public override void OnTime(in Context context)
    {
        lock (local.Gate)
        {
            events.Clear();
            SkipZxids(context);
            if (byDue.Count > 0 && (ulong)byDue.Min.DueMs <= context.TimeMs)
            {
                var late = byDue.Min.Session;
                End(late, Next(context));
                local.Close(late);
            }
            else if (graceUntilMs > 0 && (ulong)graceUntilMs <= context.TimeMs)
            {
                EndGrace();
            }
            else if ((ulong)nextCheckMs <= context.TimeMs)
            {
                nextCheckMs = long.MaxValue;
                Clean(context);
                AwaitCheck(context);
            }
            local.OnChanged(events);
        }
    }

    // A session may have lost an ephemeral node with the old cluster's last writes, and its client would not notice.
    public override void OnClusterRestored(TimeSpan grace, in Context context)
    {
        lock (local.Gate)
        {
            events.Clear();
            var floor = (long)context.Index * ZxidsPerIndex;
            Zxid = Zxid < floor ? floor : Zxid + SkippedZxids;
            graceUntilMs = grace > TimeSpan.Zero ? (long)context.TimeMs + (long)grace.TotalMilliseconds : 0;
            foreach (var session in sessions.Keys.Order().ToList())
                End(session, Next(context));
            local.CloseAll();
            events.Clear();
        }
    }

    // Recipes that have used up their retries begin again when their client reconnects.
    private void EndGrace()
    {
        graceUntilMs = 0;
        foreach (var session in refusedInGrace)
            local.Close(session);
        refusedInGrace.Clear();
    }

    // The clients of the old cluster may have seen later zxids. A server refuses a client that knows a later zxid than itself.
    private void SkipZxids(in Context context) =>
        Zxid = Math.Max(Zxid, (long)(context.Index / SkippedVersions) * SkippedZxids);

    private SessionResult Open(OpenSession request, in Context context)
    {
        // The high byte is the number of the server, and the rest is unique because a zxid is.
        var id = ((long)request.Server << 56) | (++Zxid & 0x00FF_FFFF_FFFF_FFFF);
        Renew(new SessionState(id, request.Password, request.TimeoutMs, 1, 0), context, ageMs: 0);
        lastBatches[id] = 0;
        return new SessionResult(id, 1, request.TimeoutMs, request.Password, Zxid);
    }

    // The password is checked before the earlier connection is closed, so that nobody else can end it.
    private SessionResult Attach(AttachSession request, in Context context)
    {
        if (!sessions.TryGetValue(request.Session, out var session) || !session.Password.AsSpan().SequenceEqual(request.Password))
            return new SessionResult(0, 0, 0, new byte[16], Zxid);
        var attached = session with { Attachment = session.Attachment + 1, TimeoutMs = request.TimeoutMs };
        Renew(attached, context, ageMs: 0);
        lastBatches[attached.Id] = 0;
        large.Remove(attached.Id);
        local.OnMoved(attached.Id, attached.Attachment);
        return new SessionResult(attached.Id, attached.Attachment, attached.TimeoutMs, attached.Password, Zxid);
    }

    private void Touch(TouchSessions touched, in Context context)
    {
        if (touched.All)
        {
            foreach (var session in sessions.Values.ToList())
                Renew(session, context, ageMs: 0);
            return;
        }
        foreach (var (id, ageMs) in Given(touched.Sessions).Zip(Given(touched.AgesMs)))
        {
            if (sessions.TryGetValue(id, out var session))
                Renew(session, context, ageMs);
        }
    }

    // A contact is in the log a little later, so a session gets half a tick more than its timeout, and at most a whole one.
    private void Renew(SessionState session, in Context context, int ageMs)
    {
        var half = Math.Max(1, (long)settings.TickMs / 2);
        var due = Math.Max(0, ((long)context.TimeMs - ageMs + session.TimeoutMs + half + half - 1) / half * half);
        if (sessions.TryGetValue(session.Id, out var before))
        {
            due = Math.Max(due, session.TimeoutMs == before.TimeoutMs ? before.DueMs : 0);
            if (session == before && due == before.DueMs)
                return;
            byDue.Remove((before.DueMs, before.Id));
        }
        byDue.Add((due, session.Id));
        sessions[session.Id] = session with { DueMs = due };
    }

    // A server sends the first part only after the connection's earlier batches were applied.
    private void Add(BatchPart part, in Context context)
    {
        if (Session(part.Session) is not { } session || session.Attachment != part.Attachment)
            return;
        Renew(session, context, ageMs: 0);
        if (large.Add(part) is not { } whole)
            return;
        var reader = RecordReader.Sharing(whole);
        TryExecute(RequestBatch.Read(ref reader), context);
        result.Write(Zxid);
    }

    // Returns false if the batch comes too early. A server sends several batches of a connection at once, and the log may order them
    // differently.
    private bool TryExecute(RequestBatch batch, in Context context)
    {
        var connection = local.Find(batch);
        // The client has connected again since, so this batch comes from its earlier connection.
        if (sessions.TryGetValue(batch.Session, out var session) && session.Attachment != batch.Attachment)
        {
            connection?.Close();
            return true;
        }
        if (session is not null)
        {
            if (batch.Number > lastBatches[batch.Session] + 1)
                return false;
            lastBatches[batch.Session] = batch.Number;
            Renew(session, context, ageMs: 0);
        }
        Writer.LimitBytes = LimitBytes == 0 ? 0 : Math.Max(1, LimitBytes - (SizeBytes - tree.MemoryBytes));
        var credentials = Given(batch.Credentials).Select(entry => new Credential(Given(entry.Scheme), Given(entry.Id))).ToArray();
        foreach (var request in Given(batch.Requests))
        {
            var now = Next(context) with { Session = batch.Session, Options = (RequestOptions)batch.Options, Credentials = credentials };
            var error = ErrorCode.SessionExpired;
            result.Clear();
            events.Clear();
            if (sessions.ContainsKey(batch.Session))
                error = Writer.Execute((RequestType)request.Type, request.Body.Span, now, result, events);
            var isEnd = error == ErrorCode.Ok && (RequestType)request.Type == RequestType.CloseSession;
            if (isEnd)
                End(batch.Session, now);
            local.OnChanged(events);
            connection?.OnApplied(now.Zxid, error, result.Written.Span);
            if (isEnd)
                connection?.CloseAfterReplies();
        }
        result.Clear();
        return true;
    }

    private void End(long id, in TreeWriter.Transaction transaction)
    {
        var session = sessions[id];
        sessions.Remove(id);
        lastBatches.Remove(id);
        large.Remove(id);
        byDue.Remove((session.DueMs, id));
        Writer.End(id, transaction, events);
    }

    // Returns why the part is refused, or null.
    private string? Import(ImportPart part, in Context context)
    {
        if (HasOwnNodes)
            return NotEmpty;
        if (part.Number == 0)
            import = new TreeImport(part.Import);
        if (import?.Awaits(part.Import, part.Number) != true)
            return Replaced;
        if (LimitBytes > 0 && SizeBytes + part.Bytes!.Length > LimitBytes)
        {
            import = null;
            return "The nodes do not fit into the quota of the cluster. Give all voters more memory or a higher paxos.quota-bytes.";
        }
        import.Add(part.Bytes!, context.TimeMs);
        return null;
    }

    // The new tree takes the place of the empty one. All sessions end, because their watches are for the old tree.
    private string? Import(FinishImport end, in Context context)
    {
        if (HasOwnNodes)
            return NotEmpty;
        if (import?.Awaits(end.Import, end.Number) != true)
            return Replaced;
        if (!import.IsComplete(end.Nodes) || end.Zxid is < 0 or > MaxImportedZxid)
            return "The nodes have not arrived as they were sent.";
        sessions.Clear();
        lastBatches.Clear();
        large.Clear();
        byDue.Clear();
        (tree, writer, import) = (import.Tree, new TreeWriter(import.Tree) { Ensemble = Writer.Ensemble }, null);
        Zxid = Math.Max(Zxid, end.Zxid);
        // The other ensemble's members are of no use here.
        Writer.SetMembers(writer.Ensemble.Members!, Next(context), events);
        local.OnRestored();
        return null;
    }

    private bool HasOwnNodes => tree.Count > TreeWriter.FixedNodes || tree.Find(PathRules.Root) is not { Version: 0, Aversion: 0 };

    private void Clean(in Context context)
    {
        if (import?.IsAbandoned(context.TimeMs) == true)
            import = null;
        var now = context.TimeMs;
        var late = tree.Temporary.Select(path => tree.Find(path)!).Where(node => tree.ChildCountOf(node.Path) == 0 && IsOver(node)).Take(MaxCleaned).ToList();
        foreach (var node in late)
            Writer.Clean(node, Next(context), events);

        bool IsOver(ZNode node) => node.Kind == ZNodeKind.Container ? node.Creates > 0 : now - node.ModifiedMs > (ulong)node.Owner;
    }

    private void AwaitCheck(in Context context)
    {
        if (nextCheckMs == long.MaxValue && (tree.Temporary.Count > 0 || import is not null))
            nextCheckMs = (long)context.TimeMs + settings.CleanEveryMs;
    }

    // Servers never leave these fields out.
    private static T Given<T>(T? field)
        where T : class => field ?? throw new FormatException("A field is null.");

    private TreeWriter.Transaction Next(in Context context) => new(++Zxid, (long)context.WallMs, context.TimeMs, 0, 0, []);

    public override Action<Stream> Freeze()
    {
        IEnumerable<ZNode> nodes;
        // The command "hash" freezes the tree on another thread.
        lock (local.Gate)
            nodes = tree.Freeze();
        var state = new TreeState(tree.Count, Zxid, nextCheckMs, Writer.Ensemble, [.. sessions.Values]);
        var snapshot = new TreeSnapshot(state, new LastBatches([.. sessions.Keys.Select(id => lastBatches[id])]), graceUntilMs, [.. large.Parts]);
        var (imported, importState) = (import?.Tree.Freeze() ?? [], import?.Freeze());
        return stream =>
        {
            snapshot.Write(stream, nodes, importState, imported);
            LastSnapshot = new SnapshotMark(state.Zxid, Platform.Real.Time.GetUtcNow());
        };
    }

    public override void Restore(Stream snapshot)
    {
        lock (local.Gate)
        {
            sessions.Clear();
            lastBatches.Clear();
            large.Clear();
            byDue.Clear();
            tree.Clear();
            try
            {
                (var restored, var batches, graceUntilMs, var parts) = TreeSnapshot.Read(snapshot, tree, out import);
                _ = (Given(restored.Ensemble.Members), Given(restored.Ensemble.Observers));
                (Zxid, nextCheckMs, Writer.Ensemble) = (restored.Zxid, restored.NextCheckMs, restored.Ensemble);
                foreach (var session in Given(restored.Sessions))
                {
                    if (!sessions.TryAdd(session.Id, session))
                        throw new FormatException("A session is there twice.");
                    lastBatches.Add(session.Id, AnyBatch);
                    byDue.Add((session.DueMs, session.Id));
                }
                foreach (var (session, last) in restored.Sessions!.Zip(Given(batches.Numbers)))
                    lastBatches[session.Id] = last;
                foreach (var part in parts)
                    large.Add(part);
            }
            catch (FormatException e)
            {
                throw new InvalidDataException($"The snapshot does not contain a valid tree: {e.Message}", e);
            }
            LastSnapshot = new SnapshotMark(Zxid, Platform.Real.Time.GetUtcNow());
            local.OnRestored();
        }
    }
}
