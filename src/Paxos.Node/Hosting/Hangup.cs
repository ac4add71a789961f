using System.Runtime.InteropServices;
using Paxos.Actors.Storage;

namespace Paxos.Node.Hosting;

/// <summary>Handles SIGHUP for <c>paxos node</c>. A terminal sends it when it closes, and tools send it after a log rotation.</summary>
internal static class Hangup
{
    /// <summary>Returns the registration, or null on Windows, which has no such signal.</summary>
    /// <param name="stop">Called if the node has a terminal.</param>
    public static IDisposable? Handle(NodeLog log, Action stop)
    {
        if (OperatingSystem.IsWindows())
            return null;
        // Asked now, because a closed terminal no longer counts as one.
        var usesTerminal = !Console.IsInputRedirected || !Console.IsOutputRedirected || !Console.IsErrorRedirected;
        var hasTerminal = usesTerminal && HasControllingTerminal();
        return PosixSignalRegistration.Create(PosixSignal.SIGHUP, signal =>
        {
            signal.Cancel = true;
            log.Write(hasTerminal
                ? "SIGHUP: the node stops, because it runs in a terminal"
                : "SIGHUP: the node goes on. It does not reopen its output, so rotate a log file with copytruncate");
            if (hasTerminal)
                stop();
        });
    }

    // Only the controlling terminal sends SIGHUP. After setsid, a node has none, although its streams may still lead to a terminal.
    private static bool HasControllingTerminal() => CleanUp.Try(() => File.OpenHandle("/dev/tty", share: FileShare.ReadWrite).Dispose());
}
