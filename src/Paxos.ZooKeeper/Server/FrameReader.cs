using System.Buffers.Binary;
using System.Text;
using Paxos.Actors.Platforms;
using Paxos.ZooKeeper.Records;

namespace Paxos.ZooKeeper.Server;

/// <summary>Reads frames from a connection. A frame is a length and that many bytes.</summary>
/// <param name="tryHold">Counts the bytes of a large buffer. If it returns false, the read fails with an <see cref="IOException"/>.</param>
internal sealed class FrameReader(Stream stream, int maxBytes, Func<int, bool>? tryHold = null)
{
    private const int MinBufferBytes = 4096;

    // The header of a request.
    private const int MinFrameBytes = 2 * sizeof(int);

    // A larger buffer is not kept for the next request.
    private const int MaxKeptBytes = 64 * 1024;

    private byte[] buffer = new byte[MinBufferBytes];
    private int start;
    private int end;

    /// <summary>True if the next frame is longer than permitted. After the exception that says so, this is the reason.</summary>
    public bool IsTooLong => end - start >= sizeof(int) && PeekLength() > maxBytes;

    /// <summary>Returns the four-letter word with which the connection begins, or null if it begins with a frame.</summary>
    public async Task<string?> ReadWordAsync()
    {
        if (!await FillAsync(sizeof(int)).ConfigureAwait(false) || buffer[start] == 0)
            return null;
        return Encoding.ASCII.GetString(buffer, start, sizeof(int));
    }

    /// <summary>Returns the number that follows the four-letter word, or null if the connection has ended.</summary>
    public async Task<long?> ReadArgumentAsync() => await FillAsync(sizeof(int) + sizeof(long)).ConfigureAwait(false)
        ? BinaryPrimitives.ReadInt64BigEndian(buffer.AsSpan(start + sizeof(int)))
        : null;

    /// <summary>Returns the next frame, or null if the connection has ended.</summary>
    /// <exception cref="FormatException">The frame is too long.</exception>
    public async Task<byte[]?> ReadAsync()
    {
        if (!await FillAsync(sizeof(int)).ConfigureAwait(false) || !await FillAsync(sizeof(int) + NextLength()).ConfigureAwait(false))
            return null;
        return Take().ToArray();
    }

    /// <summary>Reads at least one request, and all others that have arrived. Returns false if the connection has ended.</summary>
    /// <exception cref="FormatException">A frame is too long or too short.</exception>
    public async Task<bool> ReadAllAsync(List<ClientRequest> requests)
    {
        if (!await FillAsync(sizeof(int)).ConfigureAwait(false) || !await FillAsync(sizeof(int) + NextLength()).ConfigureAwait(false))
            return false;
        // The requests before a malformed one are still served. The next call throws.
        while (end - start >= sizeof(int)
            && (requests.Count == 0 || IsValid(PeekLength()))
            && end - start >= sizeof(int) + NextLength())
        {
            var reader = new RecordReader(Take());
            var header = RequestHeader.Read(ref reader);
            var body = reader.Take(reader.Remaining).ToArray();
            requests.Add(new ClientRequest(header.Xid, (RequestType)header.Type, body, Platform.Real.NowMs));
        }
        return true;
    }

    private int PeekLength() => BinaryPrimitives.ReadInt32BigEndian(buffer.AsSpan(start));

    private bool IsValid(int length) => length >= MinFrameBytes && length <= maxBytes;

    private int NextLength() => PeekLength() is var length && IsValid(length) ? length : throw new FormatException($"A frame has {length} bytes.");

    private ReadOnlySpan<byte> Take()
    {
        var length = NextLength();
        var frame = buffer.AsSpan(start + sizeof(int), length);
        start += sizeof(int) + length;
        return frame;
    }

    private async Task<bool> FillAsync(int count)
    {
        while (end - start < count)
        {
            MakeRoom(count);
            var read = await stream.ReadAsync(buffer.AsMemory(end)).ConfigureAwait(false);
            if (read == 0)
                return false;
            end += read;
        }
        return true;
    }

    // The buffer grows with what has arrived, and not with the length that the client announces.
    private void MakeRoom(int count)
    {
        var used = end - start;
        if (used == 0 && buffer.Length > MaxKeptBytes)
            (buffer, start, end) = (Allocate(MinBufferBytes), 0, 0);
        if (end < buffer.Length && buffer.Length - start >= Math.Min(count, buffer.Length))
            return;
        var next = used == buffer.Length ? Allocate(Math.Min(Math.Max(count, MinBufferBytes), buffer.Length * 2)) : buffer;
        buffer.AsSpan(start, used).CopyTo(next);
        (buffer, start, end) = (next, 0, used);
    }

    // Only a large buffer counts against the memory limit. A small one stays with its connection, so waiting would never free it.
    private byte[] Allocate(int length) => tryHold is null || tryHold(length > MaxKeptBytes ? length : 0)
        ? new byte[length]
        : throw new IOException("There is no memory for the request.");
}
