using Paxos.Remoting;

namespace Paxos.Actors.Settings;

/// <summary>Reads a path as a shell would have, for the places where no shell has seen it: files, variables and <c>--option=~/x</c>.</summary>
internal static class TypedPath
{
    /// <summary>Returns <see cref="SettingText.Path"/>, unless the literal path is in use. Earlier versions took every path literally.</summary>
    /// <param name="isInUse">Returns true if the literal path has data that must not be left behind.</param>
    public static string Resolve(string typed, Func<string, bool> isInUse, Action<string> warn)
    {
        var meant = SettingText.Path(typed);
        if (meant == typed || !isInUse(typed))
            return meant;
        warn($"{typed} is taken literally, because {Path.GetFullPath(typed)} is in use. If you mean {meant}, move it there.");
        return typed;
    }
}
