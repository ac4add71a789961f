using System.Globalization;
using System.Text;
using Paxos.Scenarios.Invariants;
using Paxos.Verification.Simulation;
using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Server;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Tests.Simulation;

/// <summary>
/// The course of the tree and of the sessions, as the first node to apply each command has seen it. A zxid is the time of the tree. What
/// the clients see is compared with it.
/// </summary>
/// <param name="paths">The nodes that the clients use.</param>
internal sealed class TreeHistory(IReadOnlyList<string> paths, LogSimulation world)
{
    private readonly Dictionary<string, List<(long Zxid, ZNode? Node)>> states =
        paths.ToDictionary(path => path, _ => new List<(long, ZNode?)> { (0, null) });
    private readonly Dictionary<(string Path, long Czxid, int Version), long> versions = [];
    private readonly Dictionary<long, KnownSession> sessions = [];
    private readonly Dictionary<long, string> frozen = [];

    // The number of the last write of each client. Its data begin with the client's number.
    private Dictionary<string, int> lastWrites = [];
    private ulong appliedIndex;

    /// <summary>The highest zxid of a write that was acknowledged to any client.</summary>
    public long Acknowledged { get; private set; }

    /// <summary>A node has applied a command or a deadline. Only the first node that does so is recorded.</summary>
    /// <param name="before">The sessions until then, each with its number of ephemeral nodes.</param>
    /// <param name="isDeadline">True: sessions that ended have expired.</param>
    public void OnApplied(ulong index, ReplicatedTree tree, IEnumerable<(long Session, int Ephemerals)> before, bool isDeadline)
    {
        if (index <= appliedIndex)
            return;
        appliedIndex = index;
        // One command can contain several writes of a client.
        var writes = new Dictionary<string, int>(lastWrites);
        foreach (var (path, course) in states)
        {
            var node = tree.Tree.Find(path);
            if (node == course[^1].Node)
                continue;
            if (node?.Data is { } data && node.Mzxid != course[^1].Node?.Mzxid && Encoding.ASCII.GetString(data).Split('.') is [var client, var number])
            {
                var write = int.Parse(number, CultureInfo.InvariantCulture);
                if (write < lastWrites.GetValueOrDefault(client))
                    Break(LogInvariant.RepliesInOrder, $"write {write} of client {client} came after its write {lastWrites[client]}");
                writes[client] = Math.Max(write, writes.GetValueOrDefault(client));
            }
            course.Add((tree.Zxid, node));
        }
        lastWrites = writes;
        foreach (var (session, ephemerals) in before)
        {
            if (tree.Session(session) is null)
                End(session, ephemerals, tree, isDeadline);
        }
    }

    /// <summary>A node takes a snapshot. The tree must be the same on all nodes.</summary>
    public void OnFrozen(ReplicatedTree tree)
    {
        var nodes = tree.Tree.Subtree(PathRules.Root).OrderBy(node => node.Path, StringComparer.Ordinal);
        var state = string.Join('\n', nodes.Select(node => $"{node.Path} {node.Mzxid:x} {node.Pzxid:x} {node.Version} {node.Creates}"));
        if (!frozen.TryAdd(tree.Zxid, state) && frozen[tree.Zxid] != state)
            Break(LogInvariant.Prefix, $"two nodes have different trees at {tree.Zxid:x}");
    }

    /// <summary>Returns the node after the command with this zxid. Null: it does not exist then.</summary>
    public ZNode? At(string path, long zxid) => states[path].FindLast(state => state.Zxid <= zxid).Node;

    /// <summary>Returns the zxid of a change of the node, or of its list of children, in this interval. 0: there is none.</summary>
    public long ChangeOf(WatchSubject subject, string path, long after, long through)
    {
        var course = states[path];
        for (var i = course.Count - 1; course[i].Zxid > after; i--)
        {
            var (zxid, node) = course[i];
            var changed = node is null ? zxid : subject == WatchSubject.Node ? node.Mzxid : node.Pzxid;
            if (changed > after && changed <= through)
                return changed;
        }
        return 0;
    }

    /// <summary>A read at this zxid has returned this state.</summary>
    /// <param name="stat">Null: the node was missing.</param>
    /// <param name="data">Null: the reply did not contain it.</param>
    public void OnRead(string path, long zxid, Stat? stat, byte[]? data = null)
    {
        var node = At(path, zxid);
        if (node?.Mzxid != stat?.Mzxid || node?.Pzxid != stat?.Pzxid || (data is not null && !data.AsSpan().SequenceEqual(node!.Data)))
            Break(
                LogInvariant.NeverBackInTime,
                $"a read of {path} at {zxid:x} returned {stat?.Mzxid:x}, and its state then was {node?.Mzxid:x}");
    }

    public void OnAcknowledged(long zxid) => Acknowledged = Math.Max(Acknowledged, zxid);

    /// <summary>A setData was acknowledged. Each version of a node has one writer.</summary>
    public void OnWritten(string path, Stat stat)
    {
        if (!versions.TryAdd((path, stat.Czxid, stat.Version), stat.Mzxid))
            Break(
                LogInvariant.Linearizable,
                $"version {stat.Version} of {path} was written at {versions[(path, stat.Czxid, stat.Version)]:x} and at {stat.Mzxid:x}");
    }

    /// <summary>The log has confirmed to a client that it was heard, so the session must last for another timeout.</summary>
    /// <param name="sentUs">When the client sent the request.</param>
    public void OnConfirmed(long session, long sentUs, int timeoutMs)
    {
        var known = Find(session);
        known.SafeUntilUs = Math.Max(known.SafeUntilUs, sentUs + (timeoutMs * 1000L));
        CheckEnd(session, known);
        OnServed(session, sentUs);
    }

    /// <summary>A server has answered a request of this session.</summary>
    public void OnServed(long session, long sentUs)
    {
        if (Find(session).EndedUs < sentUs)
            Break(
                LogInvariant.NothingOutlivesItsSession,
                $"session {session:x} ended at {Find(session).EndedUs / 1000} ms, and a request of {sentUs / 1000} ms was served");
    }

    /// <summary>A client was told that its session does not exist.</summary>
    public void OnRefused(long session)
    {
        if (Find(session).EndedUs == long.MaxValue)
            Break(LogInvariant.NothingEndsEarly, $"session {session:x} was refused, and has not ended");
    }

    private void End(long session, int ephemerals, ReplicatedTree tree, bool isDeadline)
    {
        world.Trace($"session {session:x} {(isDeadline ? "expires" : "is closed")} at {tree.Zxid:x}");
        world.Marks.Hit(isDeadline, StormMarks.Expired);
        world.Marks.Hit(isDeadline && ephemerals > 0, StormMarks.EphemeralExpired);
        var known = Find(session);
        (known.EndedUs, known.HasExpired) = (world.Schedule.NowUs, isDeadline);
        CheckEnd(session, known);
        if (tree.Tree.EphemeralsOf(session).Count > 0)
            Break(
                LogInvariant.NothingOutlivesItsSession,
                $"session {session:x} has ended, and still has {string.Join(", ", tree.Tree.EphemeralsOf(session))}");
    }

    private void CheckEnd(long session, KnownSession known)
    {
        if (known.HasExpired && known.EndedUs < known.SafeUntilUs)
            Break(
                LogInvariant.NothingEndsEarly,
                $"session {session:x} expired at {known.EndedUs / 1000} ms, and had to last until {known.SafeUntilUs / 1000} ms");
    }

    private KnownSession Find(long session)
    {
        if (!sessions.TryGetValue(session, out var known))
            sessions.Add(session, known = new KnownSession());
        return known;
    }

    private void Break(LogInvariant invariant, string what) => world.Invariants.Break(invariant, what);

    private sealed class KnownSession
    {
        public long SafeUntilUs { get; set; }

        public long EndedUs { get; set; } = long.MaxValue;

        public bool HasExpired { get; set; }
    }
}
