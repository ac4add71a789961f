using System.Runtime.InteropServices;

namespace Paxos.Cli.Terminals;

/// <summary>The standard input or output as bytes. It waits for a slow pipe, also a non-blocking one, and fails at a closed one.</summary>
/// <remarks>
/// On Unix, the console's streams fail to read a non-blocking pipe, ignore a closed one, and block the standard error while a write waits.
/// A FileStream does not say how much a non-blocking pipe has taken.
/// </remarks>
internal sealed class StandardStream : Stream
{
    private const int Input = 0;
    private const int Output = 1;
    private const int GetDescriptorFlags = 1;
    private const int Interrupted = 4;
    private const int BrokenPipe = 32;
    private const int BrokenPipeWindows = unchecked((int)0x8007006D);
    private const int ClosingPipeWindows = unchecked((int)0x800700E8);
    private const int UnconnectedPipeWindows = unchecked((int)0x800700E9);
    private const short Readable = 1;
    private const short Writable = 4;

    private static readonly int WouldBlock = OperatingSystem.IsLinux() ? 11 : 35;

    private readonly int descriptor;

    private StandardStream(int descriptor, string name)
    {
        if (IsClosed(descriptor))
            throw new UsageException($"the standard {name} is closed. Connect it to a pipe or a file.");
        this.descriptor = descriptor;
    }

    /// <summary>True if the process was started without a standard output.</summary>
    public static bool IsOutputClosed => !OperatingSystem.IsWindows() && IsClosed(Output);

    public override bool CanRead => descriptor == Input;

    public override bool CanWrite => descriptor == Output;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    /// <exception cref="UsageException">The process was started without a standard input.</exception>
    public static Stream OpenInput() =>
        OperatingSystem.IsWindows() || !Console.IsInputRedirected ? Console.OpenStandardInput() : new StandardStream(Input, "input");

    /// <exception cref="UsageException">The process was started without a standard output.</exception>
    public static Stream OpenOutput()
    {
        if (!OperatingSystem.IsWindows())
            return new StandardStream(Output, "output");
        var handle = Console.OpenStandardOutputHandle();
        if (handle.IsInvalid)
            throw new UsageException("the standard output is closed. Connect it to a pipe or a file.");
        var stream = new FileStream(handle, FileAccess.Write, bufferSize: 0);
        if (!stream.CanSeek)
            return stream;
        // A FileStream would not move the position that the file's other writers share.
        stream.Dispose();
        return Console.OpenStandardOutput();
    }

    /// <summary>Returns a writer that fails if nobody reads the standard output any more, as in <c>paxos watch | head</c>.</summary>
    /// <param name="output">It is returned as it is, unless it is the redirected console.</param>
    /// <param name="onHangup">On Linux, it is called when the reader closes the pipe. Elsewhere, only the next write finds out.</param>
    public static TextWriter OpenText(TextWriter output, Action onHangup)
    {
        if (output != Console.Out || !Console.IsOutputRedirected)
            return output;
        if (OperatingSystem.IsLinux())
            new Thread(() => AwaitHangup(onHangup)) { IsBackground = true }.Start();
        return TextWriter.Synchronized(new StreamWriter(OpenOutput(), Console.OutputEncoding) { AutoFlush = true });
    }

    /// <summary>Returns true if a write has failed because the reader has ended.</summary>
    public static bool IsBrokenPipe(IOException failure) =>
        failure.HResult is BrokenPipe or BrokenPipeWindows or ClosingPipeWindows or UnconnectedPipeWindows;

    public override int Read(byte[] buffer, int offset, int count)
    {
        nint read;
        while ((read = ReadSome(descriptor, ref MemoryMarshal.GetReference(buffer.AsSpan(offset, count)), count)) < 0)
            WaitOrThrow(Readable);
        return (int)read;
    }

    public override void Write(byte[] buffer, int offset, int count)
    {
        for (var rest = buffer.AsSpan(offset, count); !rest.IsEmpty;)
        {
            if (WriteSome(descriptor, ref rest[0], rest.Length) is >= 0 and var written)
                rest = rest[(int)written..];
            else
                WaitOrThrow(Writable);
        }
    }

    public override void Flush() { }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    // If a standard descriptor was closed at the start, .NET reuses its number, for example for a duplicate of the standard input.
    // .NET sets FD_CLOEXEC on such a descriptor, whereas an inherited one never has that flag.
    private static bool IsClosed(int descriptor) => Control(descriptor, GetDescriptorFlags) != 0;

    private static void AwaitHangup(Action onHangup)
    {
        // Without any events to wait for, poll returns only for an error or a hangup.
        if (WaitFor(Output, events: 0))
            onHangup();
    }

    private static bool WaitFor(int descriptor, short events)
    {
        var entry = new PollEntry(descriptor, events, Found: 0);
        int count;
        do
            count = Poll(ref entry, 1, Timeout.Infinite);
        while (count < 0 && Marshal.GetLastPInvokeError() == Interrupted);
        return count > 0;
    }

    private void WaitOrThrow(short readiness)
    {
        var error = Marshal.GetLastPInvokeError();
        if (error != WouldBlock && error != Interrupted)
            throw new IOException(Marshal.GetPInvokeErrorMessage(error), error);
        // The next read or write reports any failure.
        _ = WaitFor(descriptor, readiness);
    }

    [DllImport("libc", EntryPoint = "read", SetLastError = true)]
    private static extern nint ReadSome(int descriptor, ref byte buffer, nint count);

    [DllImport("libc", EntryPoint = "write", SetLastError = true)]
    private static extern nint WriteSome(int descriptor, ref byte buffer, nint count);

    [DllImport("libc", EntryPoint = "fcntl")]
    private static extern int Control(int descriptor, int command);

    [DllImport("libc", EntryPoint = "poll", SetLastError = true)]
    private static extern int Poll(ref PollEntry entry, nuint count, int timeoutMs);

    private readonly record struct PollEntry(int Descriptor, short Events, short Found);
}
