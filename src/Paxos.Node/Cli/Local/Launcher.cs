using Paxos.Actors.Storage;

namespace Paxos.Node.Cli;

/// <summary>Starts this program again as it was started: with its own executable, or with dotnet.</summary>
internal static class Launcher
{
    private static readonly string Assembly = typeof(Launcher).Assembly.Location;

    public static string Program => Environment.ProcessPath ?? "paxos";

    public static IReadOnlyList<string> FirstArguments => IsDotnet ? [Assembly] : [];

    public static string CommandLine(IEnumerable<string> arguments)
    {
        IEnumerable<string> words = IsDotnet ? ["dotnet", Nearer(Assembly)] : [Nearer(Program)];
        return string.Join(' ', words.Concat(arguments).Select(StorageFault.ShellWord));
    }

    private static bool IsDotnet => Path.GetFileNameWithoutExtension(Program) == "dotnet";

    private static string Nearer(string path)
    {
        var relative = Path.GetRelativePath(Environment.CurrentDirectory, path);
        if (relative.StartsWith("..", StringComparison.Ordinal))
            return path;
        return relative.Contains(Path.DirectorySeparatorChar) ? relative : Path.Combine(".", relative);
    }
}
