using System.ComponentModel;
using System.Diagnostics;
using System.Text;

namespace Paxos.Cli.Locks;

/// <summary>A shell process that kills a command and its descendants if this process is killed. Used on Linux and macOS.</summary>
internal sealed class CommandGuard : IDisposable
{
    private const string MarkVariable = "_PAXOS_GUARD";

    // systemd signals the main process first, and the others just after it.
    private static readonly TimeSpan SenderTime = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(1);

    // These shell functions list the children of a process, and the processes whose environment contains the mark. There are two
    // variants, because a Linux container may lack ps and pgrep, and macOS has no /proc.
    private const string ListsFromProc = """
        children() { cat /proc/"$1"/task/*/children; }
        marked() { grep -lF "$1" /proc/[0-9]*/environ | cut -d/ -f3; }
        """;

    // This does not use grep, because grep would find the mark in its own command line.
    private const string ListsFromPs = """
        children() { pgrep -P "$1"; }
        marked() { ps axeww -o pid= -o command= | while read -r id rest; do case $rest in *"$1"*) echo "$id" ;; esac; done; }
        """;

    private readonly Process shell;
    private readonly Stream input;
    private readonly string mark;
    private readonly Lock telling = new();
    private string watched = "";

    private CommandGuard(Process shell, string mark) => (this.shell, input, this.mark) = (shell, shell.StandardInput.BaseStream, mark);

    public int Id => shell.Id;

    /// <summary>Starts the guard, and waits until Ctrl-C can no longer kill it. Returns null if /bin/sh cannot be started.</summary>
    public static CommandGuard? TryStart(bool readsProc)
    {
        try
        {
            var mark = Guid.NewGuid().ToString("N");
            var script = ScriptWith(readsProc ? ListsFromProc : ListsFromPs);
            var shell = Process.Start(new ProcessStartInfo("/bin/sh", ["-c", script, "sh", mark])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            })!;
            shell.StandardOutput.ReadLine();
            return new CommandGuard(shell, mark);
        }
        catch (Win32Exception)
        {
            return null;
        }
    }

    /// <summary>Marks the environment of a command, so that the guard finds its processes without their ids.</summary>
    public void Mark(ProcessStartInfo command) => command.Environment[MarkVariable] = mark;

    /// <summary>Replaces the ids that the guard would kill. Leave out an ended process, because another one may get its id.</summary>
    public void Watch(params IEnumerable<int> processes)
    {
        var ids = string.Join(' ', processes);
        if (ids != watched)
            Tell($"watch {ids}");
        watched = ids;
    }

    /// <summary>
    /// Returns true if the guard has got SIGTERM since the last call. The sender has then signaled the command too, as systemd does.
    /// </summary>
    public async Task<bool> HasGotTerminationAsync()
    {
        await Task.Delay(SenderTime);
        Tell("report");
        try
        {
            using var limit = new CancellationTokenSource(AnswerTimeout);
            return await shell.StandardOutput.ReadLineAsync(limit.Token) == "terminated";
        }
        catch (Exception e) when (e is OperationCanceledException or IOException or InvalidOperationException)
        {
            return false;
        }
    }

    /// <summary>Tells the guard that the lock is about to be released, so that it exits without killing anything.</summary>
    public void Dismiss() => Tell("");

    /// <summary>Lets the guard kill the remaining processes. Returns false if it has not finished in time.</summary>
    public async Task<bool> KillRestAsync()
    {
        input.Dispose();
        var exited = shell.WaitForExitAsync();
        await exited.WaitAsync(AnswerTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return exited.IsCompletedSuccessfully;
    }

    public void Dispose()
    {
        input.Dispose();
        shell.Dispose();
    }

    // The script reads lines with the ids to watch, and an empty line at the end. If its input closes earlier, 'paxos lock' has died.
    // The mark in $1 finds the processes whose ids have not been sent.
    // A SIGTERM before the first id may have missed the command, so it is not reported.
    // SIGTERM may interrupt read. The script must not name the program, or else 'pkill -f paxos' would look like a signal to the group.
    // It stops each process before it lists the children, so that no new child can appear.
    private static string ScriptWith(string lists) => $$"""
        # This process kills a command if the holder of its lock is killed.
        {{lists}}
        trap '' HUP INT QUIT PIPE
        trap 'state=terminated interrupted=yes' TERM
        PATH=/usr/bin:/bin:$PATH
        watched= state= interrupted= started=
        echo ready
        exec 3>&1 >/dev/null 2>&1
        end() {
          kill -STOP "$1"
          for child in $(children "$1"); do end "$child"; done
          kill -KILL "$1"
        }
        while read -r order ids || { [ -n "$interrupted" ] && interrupted= order=again; }; do
          case $order in
            watch) watched=$ids; [ -n "$started" ] || started=yes state= ;;
            report) echo "$state" >&3; state= ;;
            '') exit ;;
          esac
        done
        trap '' TERM
        for command in $watched; do end "$command"; done
        # Several scans, because the environment of a process reads as empty during an exec.
        for scan in 1 2 3 4 5 6 7 8; do
          for command in $(marked "{{MarkVariable}}=$1"); do end "$command"; done
        done
        """;

    private void Tell(string line)
    {
        try
        {
            lock (telling)
                input.Write(Encoding.ASCII.GetBytes($"{line}\n"));
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException)
        {
            // The guard was killed or dismissed. The lock is still held, so the command can go on unguarded.
        }
    }
}
