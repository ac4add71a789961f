namespace Paxos.ZooKeeper.Tree;

internal static class PathRules
{
    public const string Root = "/";
    public const string ZooKeeper = "/zookeeper";
    public const string Quota = "/zookeeper/quota";
    public const string Config = "/zookeeper/config";

    /// <summary>Returns everything before the last slash, even if the path ends in one. The root is its own parent.</summary>
    public static string ParentOf(string path) => path.LastIndexOf('/') is > 0 and var slash ? path[..slash] : Root;

    /// <summary>Returns the path if it has at most this many characters. Otherwise its longest ancestor that has.</summary>
    public static string Shorten(string path, int length) =>
        path.Length <= length ? path : path.LastIndexOf('/', length) is > 0 and var slash ? path[..slash] : Root;

    public static string NameOf(string path) => path[(path.LastIndexOf('/') + 1)..];

    /// <summary>Returns false if a create would be refused before the parent is looked up.</summary>
    public static bool HasParent(string? path) => path is not null && path.Contains('/') && !path.Contains('\0');

    public static bool IsValid(string? path)
    {
        if (path is null || !path.StartsWith('/'))
            return false;
        if (path == Root)
            return true;
        foreach (var name in path.AsSpan(1).Split('/'))
        {
            if (path.AsSpan(1)[name] is "" or "." or "..")
                return false;
        }
        // Most paths are printable ASCII, which is faster to check.
        return !path.AsSpan().ContainsAnyExceptInRange(' ', '~') || path.All(IsAllowed);
    }

    // Surrogates are excluded, and so is everything that needs them.
    private static bool IsAllowed(char unit) => unit is not (<= '\u001f' or (>= '\u007f' and <= '\u009f') or (>= '\ud800' and <= '\uf8ff') or >= '\ufff0');
}
