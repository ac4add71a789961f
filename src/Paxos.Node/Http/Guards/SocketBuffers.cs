using System.Buffers;
using Microsoft.AspNetCore.Connections;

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

    public MemoryPool<byte> Create(MemoryPoolOptions? options = null) => this;

    public override IMemoryOwner<byte> Rent(int minBufferSize = -1) => new Rented(arrays, Math.Max(minBufferSize, BufferBytes));

    protected override void Dispose(bool disposing)
    {
    }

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
