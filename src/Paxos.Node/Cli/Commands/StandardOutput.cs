using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Paxos.Node.Cli;

/// <summary>Notices that nobody reads the standard output any more, as in <c>paxos watch | head</c>. .NET ignores writes to a closed pipe.</summary>
internal sealed class StandardOutput
{
    private const int Descriptor = 1;
    private const int WindowsHandle = -11;
    private const int Interrupted = 4;

    private readonly TaskCompletionSource closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TextWriter writer;
    private readonly bool isOwnPipe;

    /// <param name="output">If it is not the console, it never counts as closed.</param>
    public StandardOutput(TextWriter output)
    {
        writer = output;
        if (output != Console.Out || !Console.IsOutputRedirected)
            return;
        if (OperatingSystem.IsLinux())
        {
            new Thread(AwaitHangup) { IsBackground = true }.Start();
            return;
        }
        // Elsewhere, only the next write finds out.
        var handle = new SafeFileHandle(OperatingSystem.IsWindows() ? GetStdHandle(WindowsHandle) : Descriptor, ownsHandle: false);
        if (new FileStream(handle, FileAccess.Write, bufferSize: 0) is { CanSeek: false } pipe)
            (writer, isOwnPipe) = (new StreamWriter(pipe, Console.OutputEncoding) { AutoFlush = true }, true);
    }

    /// <summary>Completes when the reader has closed the pipe. Faults if a write fails otherwise, for example on a full disk.</summary>
    public Task WhenClosed => closed.Task;

    public async Task WriteLineAsync(string line)
    {
        // A line after a lost one would hide the gap.
        if (closed.Task.IsCompleted)
            return;
        try
        {
            await writer.WriteLineAsync(line);
        }
        catch (IOException) when (isOwnPipe)
        {
            closed.TrySetResult();
        }
        catch (IOException e)
        {
            closed.TrySetException(e);
        }
    }

    // Without any events to wait for, poll returns only for an error or a hangup.
    private void AwaitHangup()
    {
        var output = new PollEntry(Descriptor, Events: 0, Found: 0);
        int count;
        do
            count = Poll(ref output, 1, Timeout.Infinite);
        while (count < 0 && Marshal.GetLastPInvokeError() == Interrupted);
        if (count > 0)
            closed.TrySetResult();
    }

    [DllImport("libc", EntryPoint = "poll", SetLastError = true)]
    private static extern int Poll(ref PollEntry entry, nuint count, int timeoutMs);

    [DllImport("kernel32")]
    private static extern nint GetStdHandle(int which);

    private readonly record struct PollEntry(int Descriptor, short Events, short Found);
}
