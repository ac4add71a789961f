namespace Paxos.Actors.Storage;

internal static class RealPath
{
    /// <summary>Returns the full path without links, as far as it exists.</summary>
    public static string Of(string path)
    {
        var full = FullPath(path);
        if (Path.GetDirectoryName(full) is not { } parent)
            return full;
        var entry = new DirectoryInfo(Path.Combine(Of(parent), Path.GetFileName(full)));
        var resolved = entry.LinkTarget is null ? entry.FullName : FullPath(entry.ResolveLinkTarget(returnFinalTarget: true)!.FullName);
        // On Windows, a mount point is a link to itself.
        return resolved.Equals(entry.FullName, StringComparison.OrdinalIgnoreCase) ? resolved : Of(resolved);
    }

    /// <summary>Returns the full path without a trailing separator. It keeps links.</summary>
    public static string FullPath(string path) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
}
