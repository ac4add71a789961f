using Paxos.Remoting;

namespace Paxos.Actors.Settings;

/// <summary>Decides which directory <c>paxos.data-dir</c> means.</summary>
internal static class DataPath
{
    public const string IdentityName = "identity";
    public const string JournalName = "journal.db";

    private const string Setting = "data-dir";

    public static bool HoldsNode(string path) => File.Exists(Path.Combine(path, IdentityName)) || File.Exists(Path.Combine(path, JournalName));

    /// <summary>Returns the directory that was meant. Refuses it if the literal one holds a node, which must not lose its votes.</summary>
    public static string Read(SettingReader paxos, Action<string> warn)
    {
        var typed = paxos.Literal(Setting);
        if (typed.Any(char.IsControl))
        {
            const string escape = @"has a control character. In quotes, a backslash begins an escape such as \t or \n. "
                + @"Write / or \\ in a path";
            const string rename = ". The directory with that character in its name holds a node, so first rename it to the corrected path";
            throw paxos.Wrong(Setting, HoldsNode(typed) ? escape + rename : escape);
        }
        if (TypedPath.WhyAmbiguous(typed, HoldsNode) is { } ambiguity)
            throw paxos.Wrong(Setting, $"is ambiguous: {ambiguity}");
        var path = SettingText.Path(typed);
        if (string.IsNullOrWhiteSpace(path))
            throw paxos.Wrong(Setting, "is empty. Set it to a directory");
        if (path[0] is '$' or '%' or '~' && path == SettingText.Path(path))
            warn($"The setting paxos.{Setting} is {path}, which is taken literally, because only ~/ is expanded. The data is in {Path.GetFullPath(path)}.");
        return path;
    }
}

/// <summary>Checks a path that no shell has seen, as in a file, a variable or <c>--option=~/x</c>.</summary>
internal static class TypedPath
{
    /// <summary>Returns why <see cref="SettingText.Path"/> must not be used and what to do, or null.</summary>
    /// <param name="isInUse">Returns true if the literal path has data that must not be left behind.</param>
    public static string? WhyAmbiguous(string typed, Func<string, bool> isInUse) =>
        SettingText.Path(typed) is var meant && meant != typed && isInUse(typed) && Path.GetFullPath(typed) is var literal
            ? $"{typed} means {meant}, but {literal} is in use. To keep using it, write {literal}, or move it to {meant}"
            : null;
}
