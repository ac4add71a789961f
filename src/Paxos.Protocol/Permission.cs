namespace Paxos.Protocol;

/// <summary>
/// Says which keys and names the text of a permission covers. <c>shop</c> is a folder, which covers the key <c>shop</c> and all keys that
/// begin with <c>shop/</c>. <c>shop*</c>, <c>shop/</c> and the empty text are plain prefixes.
/// </summary>
internal static class Permission
{
    /// <summary>Returns the shortest permission that covers exactly the keys with this prefix.</summary>
    public static string OfPrefix(string prefix) => prefix is "" or [.., '/'] ? prefix : prefix + "*";

    public static bool IsFolder(string permission) => permission is not ("" or [.., '/' or '*']);

    /// <summary>Returns the plain prefix, or the name of the folder.</summary>
    public static ReadOnlySpan<char> Stem(string permission) => permission is [.., '*'] ? permission.AsSpan(..^1) : permission;

    /// <summary>Returns true if one of the permissions covers the key.</summary>
    /// <param name="isPrefix">True: a permission must cover all keys that begin with this one.</param>
    public static bool Covers(IReadOnlyList<string> permissions, ReadOnlySpan<char> key, bool isPrefix)
    {
        for (var i = 0; i < permissions.Count; i++)
        {
            var stem = Stem(permissions[i]);
            // The registers compare keys by their bytes too, so two spellings of one letter are two keys.
            if (!key.StartsWith(stem, StringComparison.Ordinal))
                continue;
            if (!IsFolder(permissions[i]) || (key.Length == stem.Length ? !isPrefix : key[stem.Length] == '/'))
                return true;
        }
        return false;
    }
}
