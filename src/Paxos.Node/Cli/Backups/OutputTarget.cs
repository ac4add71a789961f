using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Paxos.Actors.Storage;

namespace Paxos.Node.Backups;

/// <summary>The reader of the standard output has ended early.</summary>
internal sealed class ClosedPipeException(Exception cause) : IOException("the reader has closed the pipe before the end.", cause);

/// <summary>Writes a backup to the standard output. It needs a draft, because a pipe cannot take back a broken copy.</summary>
internal sealed class OutputTarget : IBackupTarget
{
    private const int Descriptor = 1;
    private const int WindowsHandle = -11;

    private static readonly TimeSpan FullPipePause = TimeSpan.FromMilliseconds(10);

    private readonly Surroundings process;
    private bool isDelivering;

    /// <exception cref="UsageException">The output is a terminal, or the temporary directory cannot be used.</exception>
    public OutputTarget(Surroundings process)
    {
        if (process.IsOutputTerminal)
            throw new UsageException("a backup is binary, and the standard output is a terminal. Redirect the output, or name a file.");
        this.process = process;
        Draft = NamelessFile.Create();
    }

    public Stream Draft { get; }

    // A write to a full pipe ignores the token.
    public Task PublishAsync(CancellationToken ct) => Task.Run(() => DeliverAsync(ct), ct).WaitAsync(ct);

    public string Explain(Exception failure) =>
        isDelivering ? $"the standard output is incomplete: {failure.Message}" : new TemporaryFileException(failure).Message;

    public void Dispose() => Draft.Dispose();

    // The console's stream ignores a closed pipe, and a FileStream cannot wait for a non-blocking one. So the first writes all but the
    // last byte, and the second finds out with that byte whether the reader is still there.
    private async Task DeliverAsync(CancellationToken ct)
    {
        isDelivering = true;
        await using var output = process.OpenOutput();
        await using var pipe = OpenPipe();
        var buffer = new byte[64 * 1024];
        Draft.Position = 0;
        for (var left = Draft.Length - (pipe is null ? 0 : 1); left > 0; left -= buffer.Length)
        {
            var chunk = buffer.AsMemory(0, (int)Math.Min(left, buffer.Length));
            await Draft.ReadExactlyAsync(chunk, ct);
            await output.WriteAsync(chunk, ct);
        }
        await output.FlushAsync(ct);
        if (pipe is null)
            return;
        var last = (byte)Draft.ReadByte();
        while (!TryWrite(pipe, last))
            await Task.Delay(FullPipePause, process.Time, ct);
    }

    private FileStream? OpenPipe()
    {
        if (process.Output != Console.Out)
            return null;
        var handle = new SafeFileHandle(OperatingSystem.IsWindows() ? GetStdHandle(WindowsHandle) : Descriptor, ownsHandle: false);
        var stream = new FileStream(handle, FileAccess.Write, bufferSize: 0);
        if (!stream.CanSeek)
            return stream;
        stream.Dispose();
        return null;
    }

    private static bool TryWrite(FileStream pipe, byte value)
    {
        try
        {
            pipe.WriteByte(value);
            return true;
        }
        catch (IOException e)
        {
            // A full pipe has the same error number as a locked file.
            return StorageFault.IsLocked(e) ? false : throw new ClosedPipeException(e);
        }
    }

    [DllImport("kernel32")]
    private static extern nint GetStdHandle(int which);
}
