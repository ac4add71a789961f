using Paxos.ZooKeeper.Records;

namespace Paxos.ZooKeeper.Tree;

/// <summary>
/// The replicated in-memory tree. All changes go through <see cref="Put"/> and <see cref="Remove"/>, so a transaction can be undone.
/// </summary>
internal sealed class ZNodeTree
{
    // The memory of the objects of a node, and of an entry of its ACL, without their texts and data.
    private const int NodeBytes = 320;
    private const int AclEntryBytes = 32;

    private static readonly HashSet<string> NoPaths = [];

    // The place of each node in the table, by its path. There are many small dictionaries, because the log waits while a dictionary grows.
    private readonly Dictionary<string, int>[] places = [.. Enumerable.Range(0, 64).Select(_ => new Dictionary<string, int>(StringComparer.Ordinal))];

    // Of each node that has children.
    private readonly Dictionary<string, Family> families = new(StringComparer.Ordinal);
    private readonly Dictionary<long, HashSet<string>> ephemerals = [];
    private readonly SortedSet<string> temporary = new(StringComparer.Ordinal);

    // The changes of the current transaction: each path with its node before the change.
    private readonly List<(string Path, ZNode? Before)> undo = [];
    private CopyOnWriteTable<ZNode> nodes = new();

    public ZNodeTree()
    {
        foreach (var path in (string[])[PathRules.Root, PathRules.ZooKeeper, PathRules.Quota, PathRules.Config])
            Put(new ZNode(path, ZNodeKind.Persistent, 0, 0, 0) { Data = [], Acl = AccessRules.OpenToAll });
        Put(Find(PathRules.Config)! with { Acl = [new AclEntry((int)Permissions.Read, AccessRules.World, AccessRules.Anyone)] });
        Commit();
    }

    public int Count { get; private set; }

    public int EphemeralCount => ephemerals.Values.Sum(paths => paths.Count);

    /// <summary>The bytes of all paths and data.</summary>
    public long DataSize { get; private set; }

    /// <summary>An estimate of the memory of all nodes, for the quota of the cluster.</summary>
    public long MemoryBytes { get; private set; }

    /// <summary>Containers and TTL nodes, in a fixed order.</summary>
    public IReadOnlyCollection<string> Temporary => temporary;

    public int QuotaCount { get; private set; }

    public ZNode? Find(string path) => Part(path).TryGetValue(path, out var place) ? nodes[place] : null;

    public int ChildCountOf(string path) => families.TryGetValue(path, out var family) ? family.Children.Count : 0;

    /// <summary>Returns the names of the children.</summary>
    public IEnumerable<string> ChildrenOf(string path) => ChildPathsOf(path).Select(PathRules.NameOf);

    /// <summary>Returns the number of nodes at and below the path, and the bytes of their data. Nothing is counted for it.</summary>
    public (int Nodes, long Bytes) TotalOf(string path)
    {
        if (Find(path) is not { } node)
            return default;
        var family = families.GetValueOrDefault(path);
        return (1 + (family?.Nodes ?? 0), (node.Data?.Length ?? 0) + (family?.Bytes ?? 0));
    }

    public IReadOnlyCollection<string> EphemeralsOf(long session) => ephemerals.GetValueOrDefault(session, NoPaths);

    /// <summary>Returns the node and all nodes below it, or nothing if there is no such node.</summary>
    public IEnumerable<ZNode> Subtree(string path)
    {
        var waiting = new Stack<string>([path]);
        while (waiting.TryPop(out var next))
        {
            if (Find(next) is not { } node)
                continue;
            yield return node;
            foreach (var child in ChildPathsOf(next))
                waiting.Push(child);
        }
    }

    public Stat StatOf(ZNode node) => node.StatWith(ChildCountOf(node.Path));

    public void Put(ZNode node)
    {
        var before = Find(node.Path);
        undo.Add((node.Path, before));
        Replace(node.Path, before, node);
    }

    public void Remove(ZNode node)
    {
        undo.Add((node.Path, node));
        Replace(node.Path, node, null);
    }

    public void Commit() => undo.Clear();

    public void Rollback()
    {
        for (var i = undo.Count - 1; i >= 0; i--)
            Replace(undo[i].Path, Find(undo[i].Path), undo[i].Before);
        undo.Clear();
    }

    /// <summary>Returns all nodes as they are now. Any thread may read them.</summary>
    public IEnumerable<ZNode> Freeze() => nodes.Freeze();

    /// <summary>Adds a node of a snapshot. Its parent may follow.</summary>
    /// <exception cref="FormatException">The node is there twice.</exception>
    public void Restore(ZNode node)
    {
        if (Find(node.Path) is not null)
            throw new FormatException("A node is there twice.");
        Replace(node.Path, null, node);
    }

    /// <exception cref="FormatException">A node is missing.</exception>
    public void CheckRestored()
    {
        if (!families.Keys.Append(PathRules.Quota).Append(PathRules.Config).All(path => Find(path) is not null))
            throw new FormatException("A node is missing.");
    }

    /// <summary>Removes everything, before nodes are restored with <see cref="Restore"/>.</summary>
    public void Clear()
    {
        Array.ForEach(places, part => part.Clear());
        nodes = new CopyOnWriteTable<ZNode>();
        families.Clear();
        ephemerals.Clear();
        temporary.Clear();
        undo.Clear();
        (Count, DataSize, MemoryBytes, QuotaCount) = (0, 0, 0, 0);
    }

    private void Replace(string path, ZNode? before, ZNode? after)
    {
        DataSize += SizeOf(after) - SizeOf(before);
        MemoryBytes += MemoryOf(after) - MemoryOf(before);
        if (before is not null && after is not null)
        {
            nodes[Part(path)[path]] = after;
            if (path != PathRules.Root && after.Data?.Length != before.Data?.Length)
                FamilyOf(PathRules.ParentOf(path)).Count(0, (after.Data?.Length ?? 0) - (before.Data?.Length ?? 0));
            return;
        }
        if (after is not null)
        {
            Part(path).Add(path, nodes.Add(after));
            Count++;
            Link(path, after);
        }
        else if (before is not null)
        {
            Part(path).Remove(path, out var place);
            nodes.Remove(place);
            Count--;
            Unlink(path, before);
        }
    }

    private void Link(string path, ZNode node)
    {
        if (path != PathRules.Root)
        {
            var family = FamilyOf(PathRules.ParentOf(path));
            family.Children.Add(path);
            family.Count(1, node.Data?.Length ?? 0);
        }
        if (node.Kind == ZNodeKind.Ephemeral)
            ephemerals.AddItem(node.Owner, path);
        else if (node.Kind != ZNodeKind.Persistent)
            temporary.Add(path);
        if (Quotas.IsLimit(path))
            QuotaCount++;
    }

    private void Unlink(string path, ZNode node)
    {
        if (path != PathRules.Root)
        {
            var family = FamilyOf(PathRules.ParentOf(path));
            family.Children.Remove(path);
            family.Count(-1, -(node.Data?.Length ?? 0));
            if (family.Nodes == 0)
                families.Remove(PathRules.ParentOf(path));
        }
        if (node.Kind == ZNodeKind.Ephemeral)
            ephemerals.RemoveItem(node.Owner, path);
        else if (node.Kind != ZNodeKind.Persistent)
            temporary.Remove(path);
        if (Quotas.IsLimit(path))
            QuotaCount--;
    }

    private HashSet<string> ChildPathsOf(string path) => families.TryGetValue(path, out var family) ? family.Children : NoPaths;

    private Dictionary<string, int> Part(string path) => places[(uint)path.GetHashCode(StringComparison.Ordinal) % places.Length];

    private Family FamilyOf(string path)
    {
        if (families.TryGetValue(path, out var family))
            return family;
        // Usually only this one is missing, but a snapshot can have nodes before their parents.
        var missing = new Stack<string>();
        while (!families.TryGetValue(path, out family))
        {
            missing.Push(path);
            if (path == PathRules.Root)
                break;
            path = PathRules.ParentOf(path);
        }
        while (missing.TryPop(out var next))
            families.Add(next, family = new Family(family));
        return family!;
    }

    private static long MemoryOf(ZNode? node)
    {
        if (node is null)
            return 0;
        long bytes = NodeBytes + (sizeof(char) * node.Path.Length) + (node.Data?.Length ?? 0);
        foreach (var (_, scheme, id) in node.Acl)
            bytes += AclEntryBytes + (sizeof(char) * ((scheme?.Length ?? 0) + (id?.Length ?? 0)));
        return bytes;
    }

    private static long SizeOf(ZNode? node) => node is null ? 0 : node.Path.Length + (node.Data?.Length ?? 0);

    /// <summary>The children of a node, and the totals of everything below it.</summary>
    private sealed class Family(Family? parent)
    {
        private readonly Family? parent = parent;

        /// <summary>Their paths. The nodes have the same strings, so the set needs little memory.</summary>
        public HashSet<string> Children { get; } = new(StringComparer.Ordinal);

        public int Nodes { get; private set; }

        public long Bytes { get; private set; }

        public void Count(int nodes, long bytes)
        {
            for (var at = this; at is not null; at = at.parent)
                (at.Nodes, at.Bytes) = (at.Nodes + nodes, at.Bytes + bytes);
        }
    }
}
