using System.Globalization;
using System.Text;
using Paxos.Protocol;
using Paxos.Scenarios.Invariants;
using Paxos.Verification.Simulation;
using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Server;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Tests.Simulation;

/// <summary>
/// A client that does what ZooKeeper's clients do: it keeps its session alive, takes it to another server when the connection is lost, and
/// sets its watches again there. It checks every frame.
/// </summary>
internal sealed class SimulatedZooKeeperClient(int number, ZooKeeperStorm storm, LogSimulation world)
{
    private const int ActEveryUs = 15_000;
    private const int MaxPending = 6;
    private const int SetWatchesXid = -8;
    private const int PingXid = -2;
    private const int EventXid = -1;
    private const string Root = "/";

    private static readonly string[] Registers = ["/r0", "/r1"];
    private static readonly string[] Locks = ["/e0", "/e1"];

    /// <summary>All nodes that the clients use.</summary>
    public static readonly string[] Paths = [Root, .. Registers, .. Locks];

    private readonly Random random = world.Random;
    private readonly Queue<Request> pending = [];

    // One-shot watches without an event yet, each with the zxid since which it waits.
    private readonly Dictionary<(WatchSubject Subject, string Path), long> watches = [];
    private readonly Dictionary<string, int> versions = [];

    private SimulatedServer? server;
    private SimulatedServer? home;
    private SimulatedLink? link;
    private bool isAttached;
    private bool wasClosed;
    private NodeId leader;

    private long session;
    private byte[] password = [];
    private int timeoutMs;
    private long lastZxid;

    // Events have told of a change after this zxid, so the next reply must show it.
    private long toldZxid;

    private long sentUs;
    private long heardUs;
    private long pausedUntilUs;
    private int xid;
    private int written;

    public bool HasEnded { get; private set; }

    private TreeHistory History => storm.History;

    private long NowUs => world.Schedule.NowUs;

    public void Begin() => world.Schedule.In(random.Next(ActEveryUs), Act);

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"client {number}");

    public bool IsAt(SimulatedServer its) => isAttached && server == its;

    public void OnClosed(SimulatedLink closed)
    {
        if (closed == link)
            Drop("closed by the server");
    }

    /// <summary>Frames have arrived. Each send of the server contains whole frames.</summary>
    public void Receive(SimulatedLink from, byte[] frames)
    {
        var at = 0;
        while (from == link && at < frames.Length)
        {
            var length = new RecordReader(frames.AsSpan(at)).Int();
            var reader = new RecordReader(frames.AsSpan(at + sizeof(int), length));
            heardUs = NowUs;
            if (isAttached)
                On(ReplyHeader.Read(ref reader), reader);
            else
                OnConnected(ConnectResponse.Read(ref reader));
            at += sizeof(int) + length;
        }
    }

    private void Act()
    {
        if (HasEnded)
            return;
        world.Schedule.In(random.Next(2 * ActEveryUs), Act);
        if (NowUs < pausedUntilUs && !world.IsCalm)
            return;
        if (link is null)
            Connect();
        else if (NowUs - heardUs > timeoutMs * 1000L * 2 / 3)
            Drop("silent");
        else if (isAttached)
            Use();
    }

    private void Connect()
    {
        if (storm.Servers.Count == 0)
            return;
        server = storm.Servers[random.Next(storm.Servers.Count)];
        if (session == 0)
            timeoutMs = random.Next(2 * SimulatedServer.TickMs, 6 * SimulatedServer.TickMs);
        var hello = new RecordWriter();
        new ConnectRequest(0, lastZxid, timeoutMs, session, password).Write(hello);
        hello.Write(false);
        (sentUs, heardUs) = (NowUs, NowUs);
        link = server.Connect(this, hello.Written.ToArray());
        world.Marks.Hit(link is not null && lastZxid > server.Tree.Zxid, StormMarks.ServerWasBehind);
    }

    private void OnConnected(ConnectResponse response)
    {
        if (response.SessionId == 0)
        {
            History.OnRefused(session);
            world.Marks.Hit(!wasClosed, StormMarks.ToldExpired);
            world.Marks.Hit(wasClosed, StormMarks.OldSessionRefused);
            Forget();
            Drop("refused");
            return;
        }
        if (session != 0 && response.SessionId != session)
            Break(LogInvariant.NothingEndsEarly, $"asked for session {session:x} and got {response.SessionId:x}");
        world.Marks.Hit(session != 0 && server != home, StormMarks.Moved);
        world.Trace($"{this} has session {response.SessionId:x} at {server!.Node.Id}, and has seen {lastZxid:x}");
        (session, password, timeoutMs) = (response.SessionId, response.Password!, response.Timeout);
        (isAttached, home, leader, toldZxid) = (true, server, server.Node.Leader, 0);
        History.OnConfirmed(session, sentUs, timeoutMs);
        if (watches.Count > 0)
            SetWatches();
    }

    private void Drop(string why)
    {
        world.Trace($"{this} leaves {server?.Node.Id}: {why}");
        world.Marks.Hit(isAttached && server!.Node.Front is null, StormMarks.ServerGone);
        link?.Leave();
        (link, isAttached) = (null, false);
        pending.Clear();
    }

    private void Forget()
    {
        (session, password, lastZxid, wasClosed) = (0, [], 0, false);
        watches.Clear();
        versions.Clear();
    }

    private void Use()
    {
        world.Marks.Hit(server!.Node.Leader != default && leader != default && server.Node.Leader != leader, StormMarks.LeaderChanged);
        leader = server.Node.Leader == default ? leader : server.Node.Leader;
        if (NowUs - sentUs > timeoutMs * 1000L / 3)
            Send(PingXid, RequestType.Ping, null, (_, _) => { });
        if (pending.Count >= MaxPending)
            return;
        if (world.IsCalm)
        {
            Finish();
            return;
        }
        var (register, node) = (Registers[random.Next(Registers.Length)], Locks[random.Next(Locks.Length)]);
        switch (random.Next(200))
        {
            case 0:
                world.Marks.Hit(StormMarks.LinkBroken);
                Drop("broken");
                break;
            case 1:
                world.Marks.Hit(StormMarks.LinkSilent);
                link!.FallSilent();
                break;
            case 2:
                End();
                break;
            case 3:
                world.Marks.Hit(StormMarks.Paused);
                pausedUntilUs = NowUs + (timeoutMs * 1000L) + random.Next(timeoutMs * 2000);
                break;
            case < 50:
                Read(register, random.Next(2) == 0);
                break;
            case < 90:
                Write(register);
                break;
            case < 110:
                Exists(node, random.Next(2) == 0);
                break;
            case < 130:
                Create(node, flags: 1);
                break;
            case < 135:
                Delete(node);
                break;
            case < 160:
                List(random.Next(2) == 0);
                break;
            case < 185:
                Sync();
                break;
        }
    }

    // After the last fault, each client must be able to write, read and close its session.
    private void Finish()
    {
        if (pending.Count > 0)
            return;
        Write(Registers[0]);
        Read(Registers[0], watch: false);
        End();
    }

    private void Read(string path, bool watch) => Send(RequestType.GetData, new PathAndWatch(path, watch), (header, body) =>
    {
        var read = IsOk(header) ? Parse(body, DataAndStat.Read) : null;
        History.OnRead(path, header.Zxid, read?.Stat, read?.Data);
        if (read is null)
            return;
        versions[path] = read.Stat.Version;
        Watch(watch, WatchSubject.Node, path, header.Zxid);
    });

    private void Exists(string path, bool watch) => Send(RequestType.Exists, new PathAndWatch(path, watch), (header, body) =>
    {
        History.OnRead(path, header.Zxid, IsOk(header) ? Parse(body, Stat.Read) : null);
        Watch(watch, WatchSubject.Node, path, header.Zxid);
    });

    private void List(bool watch) => Send(RequestType.GetChildren2, new PathAndWatch(Root, watch), (header, body) =>
    {
        History.OnRead(Root, header.Zxid, Parse(body, NamesAndStat.Read).Stat);
        Watch(watch, WatchSubject.Children, Root, header.Zxid);
    });

    private void Write(string path)
    {
        var version = random.Next(2) == 0 ? versions.GetValueOrDefault(path, -1) : -1;
        var data = Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{number}.{++written}"));
        Send(RequestType.SetData, new SetDataRequest(path, data, version), (header, body) =>
        {
            world.Marks.Hit((ErrorCode)header.Error == ErrorCode.BadVersion, StormMarks.VersionRefused);
            if ((ErrorCode)header.Error == ErrorCode.NoNode)
                Create(path, flags: 0);
            if (!IsOk(header))
                return;
            var stat = Parse(body, Stat.Read);
            if (version != -1 && stat.Version != version + 1)
                Break(LogInvariant.Linearizable, $"wrote to {path} on version {version}, which made version {stat.Version}");
            versions[path] = stat.Version;
            History.OnWritten(path, stat);
        });
    }

    private void Create(string path, int flags) =>
        Send(RequestType.Create, new CreateRequest(path, [], AccessRules.OpenToAll, flags), (_, _) => { });

    private void Delete(string path) => Send(RequestType.Delete, new PathAndVersion(path, -1), (_, _) => { });

    private void Sync()
    {
        var needed = History.Acknowledged;
        var isBehind = server!.Tree.Zxid < needed;
        Send(RequestType.Sync, new PathRequest(Root), (header, _) =>
        {
            if (header.Zxid < needed)
                Break(LogInvariant.Linearizable, $"a sync ended at {header.Zxid:x}, and {needed:x} had been acknowledged before it");
            world.Marks.Hit(isBehind, StormMarks.SyncNeeded);
        });
    }

    private void End() => Send(RequestType.CloseSession, null, (_, _) =>
    {
        HasEnded = world.IsCalm;
        wasClosed = true;
        if (random.Next(2) == 0)
            Forget();
        Drop("session closed");
    });

    private void Watch(bool isSet, WatchSubject subject, string path, long zxid)
    {
        if (isSet)
            watches.TryAdd((subject, path), zxid);
    }

    // A client sets a watch for a missing node in a list of its own, because such a node may still be missing.
    private void SetWatches()
    {
        var missing = PathsOf(watch => watch.Key.Subject == WatchSubject.Node && History.At(watch.Key.Path, watch.Value) is null);
        var existing = PathsOf(watch => watch.Key.Subject == WatchSubject.Node && History.At(watch.Key.Path, watch.Value) is not null);
        var children = PathsOf(watch => watch.Key.Subject == WatchSubject.Children);
        var before = watches.Count;
        Send(SetWatchesXid, RequestType.SetWatches, new SetWatchesRequest(lastZxid, existing, missing, children), (_, _) =>
            world.Marks.Hit(watches.Count < before, StormMarks.Missed));
    }

    private string[] PathsOf(Func<KeyValuePair<(WatchSubject Subject, string Path), long>, bool> isMeant) =>
        [.. watches.Where(isMeant).Select(watch => watch.Key.Path)];

    private void On(ReplyHeader header, RecordReader body)
    {
        if (header.Xid == EventXid)
        {
            OnEvent(WatcherEvent.Read(ref body));
            return;
        }
        if (!pending.TryDequeue(out var request) || request.Xid != header.Xid)
        {
            Break(LogInvariant.RepliesInOrder, $"got a reply to {header.Xid}, and waited for one to {request?.Xid}");
            return;
        }
        if (header.Zxid < lastZxid || header.Zxid <= toldZxid)
            Break(
                LogInvariant.NeverBackInTime,
                $"got a reply at {header.Zxid:x} after one at {lastZxid:x} and an event after {toldZxid:x}");
        if ((ErrorCode)header.Error == ErrorCode.SessionExpired)
        {
            Drop("session expired");
            return;
        }
        History.OnServed(session, request.SentUs);
        if (request.IsWrite && IsOk(header))
        {
            History.OnAcknowledged(header.Zxid);
            History.OnConfirmed(session, request.SentUs, timeoutMs);
        }
        lastZxid = header.Zxid;
        CheckWatches(isSetAgain: request.Xid == SetWatchesXid);
        request.OnReply(header, body.Take(body.Remaining).ToArray());
    }

    private void OnEvent(WatcherEvent change)
    {
        var (type, path) = ((TreeEventType)change.Type, change.Path!);
        var isMine = type != TreeEventType.ChildrenChanged && Use((WatchSubject.Node, path));
        isMine |= type is TreeEventType.ChildrenChanged or TreeEventType.Deleted && Use((WatchSubject.Children, path));
        if (!isMine)
            Break(LogInvariant.EventsBeforeReplies, $"got the event {type} {path} without a watch");
        world.Marks.Hit(StormMarks.Event);
        world.Marks.Hit(pending.Any(request => request.IsWriteTo(path)), StormMarks.OwnEvent);
    }

    private bool Use((WatchSubject Subject, string Path) watch)
    {
        if (!watches.Remove(watch, out var since))
            return false;
        toldZxid = Math.Max(toldZxid, since);
        return true;
    }

    // A reply shows everything up to its zxid, so the events about all changes until then must have come before.
    private void CheckWatches(bool isSetAgain)
    {
        foreach (var ((subject, path), since) in watches.ToList())
        {
            // A node that was created and deleted while the client was away is missing as before.
            if (isSetAgain && History.At(path, since) is null && History.At(path, lastZxid) is null)
                watches[(subject, path)] = lastZxid;
            else if (History.ChangeOf(subject, path, since, lastZxid) is not 0 and var missed)
                Break(
                    LogInvariant.EventsBeforeReplies,
                    $"got a reply at {lastZxid:x} without an event about the change of {path} ({subject}) at {missed:x}");
        }
    }

    private void Send(RequestType type, IRecord? request, Action<ReplyHeader, byte[]> onReply) => Send(++xid, type, request, onReply);

    private void Send(int id, RequestType type, IRecord? request, Action<ReplyHeader, byte[]> onReply)
    {
        var body = new RecordWriter();
        request?.Write(body);
        sentUs = NowUs;
        pending.Enqueue(new Request(id, request, NowUs, onReply));
        link!.Send(new ClientRequest(id, type, body.Written.ToArray(), 0));
    }

    private static bool IsOk(ReplyHeader header) => (ErrorCode)header.Error == ErrorCode.Ok;

    private static T Parse<T>(byte[] body, RecordReader.Reading<T> read)
    {
        var reader = new RecordReader(body);
        return read(ref reader);
    }

    private void Break(LogInvariant invariant, string what) => world.Invariants.Break(invariant, $"{this} at {server?.Node.Id} {what}");

    private sealed record Request(int Xid, IRecord? Body, long SentUs, Action<ReplyHeader, byte[]> OnReply)
    {
        public bool IsWrite => Body is SetDataRequest or CreateRequest or PathAndVersion;

        public bool IsWriteTo(string path) => Body switch
        {
            SetDataRequest set => set.Path == path,
            CreateRequest create => create.Path == path,
            _ => false,
        };
    }
}
