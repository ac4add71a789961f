using Paxos.Actors.Storage;

namespace Paxos.Node.Cli;

/// <summary>Says which user needs which right after a restore was denied access.</summary>
internal static class AccessHints
{
    // A container's user may have no name.
    private static string User => Environment.UserName is { Length: > 0 } name ? $"The user '{name}'" : "The user of this command";

    public static string ToRead(string file) =>
        $"{User} needs the right to read this file, and to enter its directories. "
        + $"Or let the shell of its owner open it: paxos restore - ... < {file}";

    public static string ToFill(string directory)
    {
        var existing = RealPath.FullPath(directory);
        while (!Directory.Exists(existing) && Path.GetDirectoryName(existing) is { } parent)
            existing = parent;
        return $"{User} needs the right to read and write the directory {existing}. "
            + "Run the command as the node's user, with --data in a directory that this user owns.";
    }
}
