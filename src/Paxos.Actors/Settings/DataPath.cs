using Paxos.Remoting;

namespace Paxos.Actors.Settings;

/// <summary>Decides which directory <c>paxos.data-dir</c> means.</summary>
internal static class DataPath
{
    public const string IdentityName = "identity";
    public const string JournalName = "journal.db";

    private const string Setting = "data-dir";

    public static bool HoldsNode(string path) => File.Exists(Path.Combine(path, IdentityName)) || File.Exists(Path.Combine(path, JournalName));

    /// <summary>Returns the directory that was meant, unless the literal one holds a node, which must not lose its votes.</summary>
    public static string Read(SettingReader paxos, Action<string> warn)
    {
        var typed = paxos.Literal(Setting);
        if (typed.Any(char.IsControl) && !HoldsNode(typed))
            throw paxos.Wrong(Setting, @"has a control character. In quotes, a backslash begins an escape such as \t or \n. Write / or \\ in a path");
        var path = TypedPath.Resolve(typed, HoldsNode, warning => warn($"The setting paxos.{Setting}: {warning}"));
        if (string.IsNullOrWhiteSpace(path))
            throw paxos.Wrong(Setting, "is empty. Set it to a directory");
        if (path[0] is '$' or '%' or '~' && path == SettingText.Path(path))
            warn($"The setting paxos.{Setting} is {path}, which is taken literally, because only ~/ is expanded. The data is in {Path.GetFullPath(path)}.");
        return path;
    }
}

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
        warn($"{typed} is taken literally, because {Path.GetFullPath(typed)} is in use. If you mean {meant}, move the data there.");
        return typed;
    }
}
