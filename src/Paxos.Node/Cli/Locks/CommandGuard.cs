using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Text;

namespace Paxos.Node.Locks;

/// <summary>A shell that kills a command and its descendants if this process is killed. Only for Linux.</summary>
internal sealed class CommandGuard : IDisposable
{
    // The script reads two lines: the command's process id, and an empty line when the command has ended. If its input closes between them,
    // 'paxos lock' has died. The script stops each process before it lists the children, so that no new child can appear.
    private const string Script = """
        # This process kills the command of 'paxos lock' if 'paxos lock' is killed.
        trap '' HUP INT QUIT TERM
        echo ready
        exec >/dev/null 2>&1
        read -r command && ! read -r ended || exit
        end() {
          kill -STOP "$1"
          for child in $(cat /proc/"$1"/task/*/children); do end "$child"; done
          kill -KILL "$1"
        }
        end "$command"
        """;

    private readonly Process shell;
    private readonly Stream input;

    private CommandGuard(Process shell) => (this.shell, input) = (shell, shell.StandardInput.BaseStream);

    public int Id => shell.Id;

    /// <summary>Starts the guard, and waits until Ctrl-C can no longer kill it. Returns null if /bin/sh cannot be started.</summary>
    public static CommandGuard? TryStart()
    {
        try
        {
            var shell = Process.Start(new ProcessStartInfo("/bin/sh", ["-c", Script]) { RedirectStandardInput = true, RedirectStandardOutput = true })!;
            using (var output = shell.StandardOutput)
                output.ReadLine();
            return new CommandGuard(shell);
        }
        catch (Win32Exception)
        {
            return null;
        }
    }

    public void Watch(int command) => Tell(command.ToString(CultureInfo.InvariantCulture));

    /// <summary>Tells the guard that the command has ended, so that it exits without killing anything.</summary>
    public void Dismiss() => Tell("");

    public void Dispose()
    {
        input.Dispose();
        shell.Dispose();
    }

    private void Tell(string line)
    {
        try
        {
            input.Write(Encoding.ASCII.GetBytes($"{line}\n"));
        }
        catch (IOException)
        {
            // The guard was killed. The lock is still held, so the command can go on unguarded.
        }
    }
}
