namespace Paxos.Hosting.AppConfiguration;

/// <summary>A set of configuration paths, each with everything below it. The empty path is the root.</summary>
internal sealed class PathSet
{
    private readonly Node root = new();
    private readonly List<string> members = [];

    public PathSet(params IEnumerable<string> paths)
    {
        foreach (var path in paths)
            Add(path);
    }

    public IReadOnlyList<string> Members => members;

    public static bool IsWithin(string path, string parent) => parent.Length == 0
        || (path.StartsWith(parent, StringComparison.OrdinalIgnoreCase) && (path.Length == parent.Length || path[parent.Length] == ':'));

    public static string[] Segments(string path) => path.Length == 0 ? [] : path.Split(':');

    public void Add(string path)
    {
        if (Covers(path))
            return;
        var node = root;
        foreach (var segment in Segments(path))
        {
            var siblings = node.Children ??= new(StringComparer.OrdinalIgnoreCase);
            if (!siblings.TryGetValue(segment, out node))
                siblings.Add(segment, node = new Node());
        }
        node.IsMember = true;
        members.Add(path);
    }

    /// <summary>Returns true if the path is a member, or lies below one.</summary>
    public bool Covers(string path) => Find(path)?.IsMember == true;

    /// <summary>Returns true if the path is a member, or lies below or above one.</summary>
    public bool Overlaps(string path) => members.Count > 0 && Find(path) is not null;

    /// <summary>Returns the children of a path that lead to members.</summary>
    public IEnumerable<string> StepsFrom(string path) => Find(path)?.Children?.Keys ?? Enumerable.Empty<string>();

    // It stops at the first member.
    private Node? Find(string path)
    {
        var node = root;
        if (path.Length == 0)
            return node;
        foreach (var segment in path.AsSpan().Split(':'))
        {
            if (node.IsMember)
                break;
            var children = node.Children;
            if (children is null || !children.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(path.AsSpan(segment), out node))
                return null;
        }
        return node;
    }

    private sealed class Node
    {
        public bool IsMember { get; set; }

        public Dictionary<string, Node>? Children { get; set; }
    }
}
