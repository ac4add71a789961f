using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Paxos.Cli.Locks;

/// <summary>Undoes what .NET does with signals, so that a command and its caller see what they would see with flock. Not for Windows.</summary>
internal static class UnixSignals
{
    public const int Hangup = 1;
    public const int Interrupt = 2;
    public const int Quit = 3;
    public const int BrokenPipe = 13;
    public const int Terminate = 15;

    /// <summary>A shell reports this plus the number of the signal that has ended a process.</summary>
    public const int ExitCodeBase = 128;

#pragma warning disable CA1416 // Windows has no SIGKILL, but there the callers use Process.Kill for every signal.
    public const PosixSignal Kill = PosixSignal.SIGKILL;
#pragma warning restore CA1416

    private const nint DefaultAction = 0;

    public static int NumberOf(PosixSignal signal) => signal switch
    {
        PosixSignal.SIGHUP => Hangup,
        PosixSignal.SIGINT => Interrupt,
        PosixSignal.SIGQUIT => Quit,
        _ => Terminate,
    };

    public static int ExitCodeOf(PosixSignal signal) => ExitCodeBase + NumberOf(signal);

    /// <summary>Returns true if a signal to the process group of this process reaches that process too.</summary>
    public static bool IsInOwnGroup(int process) => GroupOf(process) == GroupOf(0);

    /// <summary>Sends the signal to each of these processes that still runs.</summary>
    public static void Send(IEnumerable<int> processes, PosixSignal signal)
    {
        foreach (var id in processes)
        {
            if (!Process.TryGetProcessById(id, out var process))
                continue;
            try
            {
                using (process)
                    _ = process.Signal(signal);
            }
            catch (Win32Exception)
            {
                // The process belongs to another user, as under sudo. The others must still get the signal.
            }
        }
    }

    /// <summary>
    /// .NET ignores SIGPIPE, and a child would inherit that. exec resets a handled signal, so getpid serves as a harmless handler.
    /// </summary>
    public static void RestoreBrokenPipeForChildren() => _ = Handle(BrokenPipe, NativeLibrary.GetExport(NativeLibrary.GetMainProgramHandle(), "getpid"));

    /// <summary>
    /// Ends this process with the signal. A shell ends its script after Ctrl-C, and systemd counts a stop as clean, only if the process has
    /// died of the signal. SIGQUIT does nothing, because it would dump the core.
    /// </summary>
    public static void DieOf(PosixSignal signal)
    {
        if (signal == PosixSignal.SIGQUIT)
            return;
        _ = Handle(NumberOf(signal), DefaultAction);
        _ = Raise(NumberOf(signal));
    }

    [DllImport("libc", EntryPoint = "getpgid")]
    private static extern int GroupOf(int process);

    [DllImport("libc", EntryPoint = "signal")]
    private static extern nint Handle(int signal, nint handler);

    [DllImport("libc", EntryPoint = "raise")]
    private static extern int Raise(int signal);
}
