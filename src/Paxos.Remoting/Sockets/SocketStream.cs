using System.Net.Sockets;

namespace Paxos.Remoting.Sockets;

/// <summary>
/// The encrypted bytes of a connection, between <see cref="System.Net.Security.SslStream"/> and a socket that does not block. Writing only
/// adds bytes to a buffer, and <see cref="TryFlush"/> sends them. Reading waits for bytes.
/// </summary>
/// <remarks>The speed-up over NetworkStream is measured by tests/Benchmarks/tls.sh, in the lines with one client.</remarks>
internal sealed class SocketStream(Socket socket, TimeSpan handshakeTimeout, SilenceLimit silence) : Stream
{
    private const int BufferBytes = 16 * 1024;

    // A TLS connection begins with the type and the version of its first message. In a frame of Akka.Remote, these bytes would mean a
    // length of more than 64 KiB, and the first frame of a connection is much shorter.
    private const int FirstBytes = 3;
    private const byte Alert = 0x15;
    private const byte Handshake = 0x16;
    private const byte MajorVersion = 3;

    // Reading can also write, because SslStream answers some messages of the TLS protocol.
    private readonly Lock gate = new();
    private readonly byte[] first = new byte[FirstBytes];
    private int firstStart;
    private int firstEnd;
    private byte[] unsent = new byte[BufferBytes];
    private int start;
    private int end;

    // Null: the handshake is over.
    private long? deadline = Environment.TickCount64 + (long)handshakeTimeout.TotalMilliseconds;

    public bool HasUnsent => start < end;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>Waits for the first bytes, and returns them. <see cref="Read(Span{byte})"/> returns them again.</summary>
    /// <returns>No bytes if the other side has closed the connection.</returns>
    public ReadOnlySpan<byte> Peek()
    {
        while (firstEnd < FirstBytes && Receive(first.AsSpan(firstEnd)) is > 0 and var count)
            firstEnd += count;
        return first.AsSpan(0, firstEnd);
    }

    /// <summary>Returns the reason why a connection has failed, for the log.</summary>
    public static string Late(TimeSpan timeout) => $"the TLS handshake took longer than {timeout.TotalSeconds} s (paxos.tls.handshake-timeout)";

    public static bool IsTls(ReadOnlySpan<byte> first) => first is [Alert or Handshake, MajorVersion, > 0 and <= 4, ..];

    /// <summary>Sends what the handshake has written. Later, only the <see cref="SilenceLimit"/> applies.</summary>
    public void EndHandshake()
    {
        Flush();
        deadline = null;
    }

    public override int Read(Span<byte> buffer)
    {
        if (firstStart < firstEnd)
        {
            var count = Math.Min(buffer.Length, firstEnd - firstStart);
            first.AsSpan(firstStart, count).CopyTo(buffer);
            firstStart += count;
            return count;
        }
        // The other side answers only when it has everything.
        if (deadline is not null)
            Flush();
        return Receive(buffer);
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        lock (gate)
        {
            if (buffer.Length > unsent.Length - end)
            {
                var length = end - start;
                var needed = length + buffer.Length;
                var target = needed <= unsent.Length ? unsent : new byte[Math.Max(2 * unsent.Length, needed)];
                unsent.AsSpan(start, length).CopyTo(target);
                (unsent, start, end) = (target, 0, length);
            }
            buffer.CopyTo(unsent.AsSpan(end));
            end += buffer.Length;
        }
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    /// <summary>Sends what the socket takes without waiting.</summary>
    /// <returns>True if everything was sent. Otherwise the error says why.</returns>
    public bool TryFlush(out SocketError error)
    {
        error = SocketError.Success;
        lock (gate)
        {
            while (start < end)
            {
                var count = socket.Send(unsent.AsSpan(start, end - start), SocketFlags.None, out error);
                if (error != SocketError.Success)
                    return false;
                start += count;
            }
            start = end = 0;
            return true;
        }
    }

    /// <summary>During the handshake, waits until everything was sent. Later, does nothing.</summary>
    public override void Flush()
    {
        while (deadline is not null && !TryFlush(out var error))
        {
            if (error != SocketError.WouldBlock)
                throw new IOException(new SocketException((int)error).Message);
            Wait(SelectMode.SelectWrite);
        }
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    private int Receive(Span<byte> buffer)
    {
        while (true)
        {
            Wait(SelectMode.SelectRead);
            var count = socket.Receive(buffer, SocketFlags.None, out var error);
            if (error == SocketError.WouldBlock)
                continue;
            return error == SocketError.Success ? count : throw new IOException(new SocketException((int)error).Message);
        }
    }

    private void Wait(SelectMode mode)
    {
        if (deadline is not { } until)
        {
            silence.AwaitBytes(socket);
            return;
        }
        // One poll waits for at most int.MaxValue microseconds, which is 35 minutes.
        while (until - Environment.TickCount64 is > 0 and var leftMs)
        {
            if (socket.Poll((int)Math.Min(leftMs * TimeSpan.MicrosecondsPerMillisecond, int.MaxValue), mode))
                return;
        }
        throw new TimeoutException(Late(handshakeTimeout));
    }
}
