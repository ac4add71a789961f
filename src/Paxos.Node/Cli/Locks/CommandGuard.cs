using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Text;

namespace Paxos.Node.Locks;

/// <summary>A shell that kills a command and its descendants if this process is killed. Only for Linux.</summary>
internal sealed class CommandGuard : IDisposable
{
    // The first line that it reads is the command's process id, and the second one says that the command has ended. If the pipe is closed
    // before that, this process is dead. A process is stopped before its children are listed, so that it starts no more of them.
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

    /// <summary>Returns when the guard ignores the signals that a terminal sends to the command. Null: there is no shell.</summary>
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

    /// <summary>Says that the command has ended.</summary>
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
            // Somebody has killed the guard. The command still has the lock.
        }
    }
}
