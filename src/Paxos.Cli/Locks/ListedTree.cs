using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;

namespace Paxos.Cli.Locks;

/// <summary>A command and its descendants as ps lists them. It replaces <see cref="ProcessTree"/> on macOS, which has no /proc.</summary>
/// <remarks>
/// This process cannot adopt orphans there. So the tree remembers the processes that it has found, because a signal may end their parent
/// first. It misses a process that was an orphan before the first signal.
/// </remarks>
internal sealed class ListedTree(Process command)
{
    /// <summary>The ids of the processes that ran at the last listing. It is empty until the first signal.</summary>
    public IReadOnlyList<int> Known { get; private set; } = [];

    /// <inheritdoc cref="ProcessTree.HasTerminal"/>
    public bool HasTerminal() => Refresh()?.Exists(row => row.Id == Environment.ProcessId && row.State.Contains('+')) ?? false;

    /// <summary>Returns true if a known process, or one that it has started, still runs.</summary>
    public bool HasAny()
    {
        if (Known.Count > 0)
            Refresh();
        return Known.Count > 0;
    }

    /// <summary>Sends the signal to all processes. If ps fails, it kills them, so that none outlives the lock.</summary>
    /// <param name="isTarget">Leaves out a process, except from SIGKILL.</param>
    public void Signal(PosixSignal signal, Func<int, bool> isTarget)
    {
        // SIGKILL does not wait for ps, because another process may soon get the lock.
        if (signal == UnixSignals.Kill || Refresh() is null)
        {
            command.Kill(entireProcessTree: true);
            signal = UnixSignals.Kill;
        }
        UnixSignals.Send(signal == UnixSignals.Kill ? Known : Known.Where(isTarget), signal);
    }

    // Returns the running processes of the machine, or null if ps has failed.
    private static List<Row>? List()
    {
        try
        {
            var start = new ProcessStartInfo("/bin/ps", ["-A", "-o", "pid=", "-o", "ppid=", "-o", "stat="])
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            };
            using var ps = Process.Start(start)!;
            var (text, _) = ps.ReadAllText();
            ps.WaitForExit();
            // A zombie has ended, and only its exit code is left.
            return ps.ExitCode != 0
                ? null
                : [.. text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(Row.Parse).Where(row => !row.State.StartsWith('Z'))];
        }
        catch (Win32Exception)
        {
            return null;
        }
    }

    private static bool Exists(int id)
    {
        var exists = Process.TryGetProcessById(id, out var process);
        process?.Dispose();
        return exists;
    }

    private List<Row>? Refresh()
    {
        if (List() is not { } rows)
        {
            Known = [.. Known.Where(Exists)];
            return null;
        }
        var children = rows.ToLookup(row => row.Parent, row => row.Id);
        var found = Known.Union(command.HasExited ? [] : [command.Id]).Intersect(rows.Select(row => row.Id)).ToList();
        for (var i = 0; i < found.Count; i++)
            found.AddRange([.. children[found[i]].Except(found)]);
        Known = found;
        return rows;
    }

    /// <param name="State">It contains a plus sign if the process is in the foreground of its terminal.</param>
    private sealed record Row(int Id, int Parent, string State)
    {
        public static Row Parse(string line)
        {
            var words = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
            var (id, parent) = (int.Parse(words[0], CultureInfo.InvariantCulture), int.Parse(words[1], CultureInfo.InvariantCulture));
            return new Row(id, parent, words.ElementAtOrDefault(2) ?? "");
        }
    }
}
