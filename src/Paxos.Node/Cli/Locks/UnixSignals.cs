using System.Runtime.InteropServices;

namespace Paxos.Node.Cli;

/// <summary>Undoes what .NET does with signals, so that a command and its caller see what they would see with flock. Not for Windows.</summary>
internal static class UnixSignals
{
    public const int Hangup = 1;
    public const int Interrupt = 2;
    public const int Quit = 3;
    public const int Kill = 9;
    public const int BrokenPipe = 13;
    public const int Terminate = 15;

    /// <summary>A shell reports this plus the number of the signal that has ended a process.</summary>
    public const int ExitCodeBase = 128;

    private const nint DefaultAction = 0;

    public static int NumberOf(PosixSignal signal) => signal switch
    {
        PosixSignal.SIGHUP => Hangup,
        PosixSignal.SIGINT => Interrupt,
        PosixSignal.SIGQUIT => Quit,
        _ => Terminate,
    };

    /// <summary>
    /// .NET ignores SIGPIPE, and a child would inherit that. exec resets a handled signal, so getpid serves as a harmless handler.
    /// </summary>
    public static void RestoreBrokenPipeForChildren() => _ = Handle(BrokenPipe, NativeLibrary.GetExport(NativeLibrary.GetMainProgramHandle(), "getpid"));

    /// <summary>Ends this process with SIGINT. A shell ends its loop or script after Ctrl-C only if the command has died of the signal.</summary>
    public static void DieOfInterrupt()
    {
        _ = Handle(Interrupt, DefaultAction);
        _ = Raise(Interrupt);
    }

    [DllImport("libc", EntryPoint = "signal")]
    private static extern nint Handle(int signal, nint handler);

    [DllImport("libc", EntryPoint = "raise")]
    private static extern int Raise(int signal);
}
