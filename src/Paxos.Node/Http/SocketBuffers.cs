using System.Buffers;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace Paxos.Node.Http;

/// <summary>
/// The buffers of the HTTP server's connections. Kestrel reads one buffer per system call, and its default buffers have only 4 KiB. An idle
/// connection holds no buffer.
/// </summary>
internal sealed class SocketBuffers : MemoryPool<byte>, IMemoryPoolFactory<byte>
{
    public const int BufferBytes = 32 * 1024;

    // The pool keeps at most this many unused buffers.
    private const int MaxUnused = 1024;

    private readonly ArrayPool<byte> arrays = ArrayPool<byte>.Create(BufferBytes, MaxUnused);

    public override int MaxBufferSize => BufferBytes;

    /// <summary>Returns the default options, but with these buffers.</summary>
    public static SocketTransportOptions TransportOptions()
    {
        var options = new SocketTransportOptions();
        try
        {
            SetFactory(options, new SocketBuffers());
        }
        catch (MissingMethodException)
        {
            // If a later Kestrel lacks this setter, it uses its default buffers. Large requests are then slower.
        }
        return options;
    }

    public MemoryPool<byte> Create(MemoryPoolOptions? options = null) => this;

    public override IMemoryOwner<byte> Rent(int minBufferSize = -1) => new Rented(arrays, Math.Max(minBufferSize, BufferBytes));

    protected override void Dispose(bool disposing)
    {
    }

    // The public way to set the factory needs ASP.NET's host, which would slow down the start.
    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "set_MemoryPoolFactory")]
    private static extern void SetFactory(SocketTransportOptions options, IMemoryPoolFactory<byte> factory);

    private sealed class Rented(ArrayPool<byte> arrays, int length) : IMemoryOwner<byte>
    {
        private byte[]? array = arrays.Rent(length);

        public Memory<byte> Memory => array ?? throw new ObjectDisposedException(nameof(SocketBuffers));

        public void Dispose()
        {
            if (Interlocked.Exchange(ref array, null) is { } returned)
                arrays.Return(returned);
        }
    }
}
