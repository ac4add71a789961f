using System.Globalization;
using System.Runtime.InteropServices;

namespace Paxos.Cli.Locks;

/// <summary>The processes that this process has started, and all that those have started. Works on Linux only.</summary>
internal static class ProcessTree
{
    // PR_SET_CHILD_SUBREAPER
    private const int SetChildSubreaper = 36;

    // WEXITED | WNOHANG | WNOWAIT
    private const int EndedWithoutWaiting = 4 | 1 | 0x1000000;

    // The size of siginfo_t.
    private const int SignalInfoInts = 32;

    // The fields of /proc/PID/stat behind the name of the program.
    private const int State = 0;
    private const int Parent = 1;
    private const int Group = 2;
    private const int ForegroundGroup = 5;
    private const int StartTime = 19;

    // A shell may start processes before it becomes this program, as for "> >(tee log)". Such a process may wait for this one to end.
    private static HashSet<(int Id, string StartTime)> inherited = [];

    /// <summary>From now on, a process whose parent has ended becomes a child of this process. So no process leaves the tree.</summary>
    /// <remarks>The processes that exist already are no part of the tree.</remarks>
    public static void KeepOrphans()
    {
        // Without a child, there is no descendant, and the scan of all processes can be skipped.
        var hasChild = PeekAtChild(0, 0, new int[SignalInfoInts], EndedWithoutWaiting) == 0;
        inherited = hasChild ? [.. All().Select(process => (process.Id, process.Stat[StartTime]))] : [];
        _ = Control(SetChildSubreaper, 1, 0, 0, 0);
    }

    /// <summary>True if this process gets Ctrl-C from its terminal. The processes that it has started get it too.</summary>
    public static bool HasTerminal => Read("self") is { } self && self[Group] == self[ForegroundGroup];

    /// <summary>Returns the ids of the running processes.</summary>
    /// <param name="except">A child that is left out, with all that it has started.</param>
    public static List<int> Find(int? except)
    {
        // A zombie has ended, and only its exit code is left.
        var children = Started(except).Where(process => process.Stat[State] is not ("Z" or "X"))
            .ToLookup(process => ParentOf(process.Stat), process => process.Id);
        var found = new List<int>(children[Environment.ProcessId]);
        for (var i = 0; i < found.Count; i++)
            found.AddRange(children[found[i]]);
        return found;
    }

    /// <summary>Returns true if the tree has a process. A zombie counts until it is reaped, because the scan may miss its child.</summary>
    /// <inheritdoc cref="Find"/>
    /// <remarks>Some kernels are built without the lists of children.</remarks>
    public static bool HasAny(int? except) => File.Exists("/proc/thread-self/children")
        ? Children(except).Any()
        : Started(except).Any(process => ParentOf(process.Stat) == Environment.ProcessId);

    /// <summary>Returns the ids of this process's own children, including adopted orphans. It does not scan all processes.</summary>
    /// <inheritdoc cref="Find"/>
    public static IEnumerable<int> Children(int? except) => Directory.EnumerateDirectories("/proc/self/task")
        .SelectMany(thread => ReadText($"{thread}/children")?.Split(' ', StringSplitOptions.RemoveEmptyEntries) ?? [])
        .Select(name => int.Parse(name, CultureInfo.InvariantCulture))
        .Where(id => id != except && Read($"{id}") is { } stat && !inherited.Contains((id, stat[StartTime])));

    /// <summary>Collects the exit codes of ended orphans, as init would. Until then, a script that tests for them finds them alive.</summary>
    /// <param name="own">The children whose exit codes .NET collects.</param>
    public static void ReapOrphans(params ReadOnlySpan<int?> own)
    {
        var info = new int[SignalInfoInts];
        // The id follows three numbers, at the alignment of a pointer.
        var idAt = Environment.Is64BitProcess ? 4 : 3;
        while (PeekAtChild(0, 0, info, EndedWithoutWaiting) == 0 && info[idAt] is > 0 and var id && !own.Contains(id) && WaitFor(id, 0, 0) == id)
            Array.Clear(info);
    }

    private static int ParentOf(string[] stat) => int.Parse(stat[Parent], CultureInfo.InvariantCulture);

    private static IEnumerable<(int Id, string[] Stat)> Started(int? except) =>
        All().Where(process => process.Id != except && !inherited.Contains((process.Id, process.Stat[StartTime])));

    private static IEnumerable<(int Id, string[] Stat)> All()
    {
        foreach (var name in Directory.EnumerateDirectories("/proc").Select(Path.GetFileName))
        {
            if (int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var id) && Read($"{id}") is { } stat)
                yield return (id, stat);
        }
    }

    // The name is in brackets, and may contain spaces and brackets.
    private static string[]? Read(string process) =>
        ReadText($"/proc/{process}/stat") is { } stat ? stat[(stat.LastIndexOf(')') + 2)..].Split(' ') : null;

    // Returns null if the process is gone, or is hidden from this user.
    private static string? ReadText(string file)
    {
        try
        {
            return File.ReadAllText(file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    [DllImport("libc", EntryPoint = "prctl")]
    private static extern int Control(int option, nuint value, nuint unused3, nuint unused4, nuint unused5);

    [DllImport("libc", EntryPoint = "waitid")]
    private static extern int PeekAtChild(int kind, int process, [Out] int[] info, int options);

    [DllImport("libc", EntryPoint = "waitpid")]
    private static extern int WaitFor(int process, nint status, int options);
}
