using System.Net;
using Paxos.Actors.Limits;
using Paxos.Actors.Settings;

namespace Paxos.ZooKeeper.Server;

/// <summary>Limits the bytes that all connections of a server keep in memory together. Any thread may use it.</summary>
internal sealed class ClientMemory(ZooKeeperOptions options, ServerLog serverLog, ClientBuffers buffers)
{
    /// <summary>A connection that holds no more than this is never closed for its bytes.</summary>
    public const int SmallBytes = 64 * 1024;

    // Backpressure alone is not enough, because it leaves each of thousands of connections a request or a reply of 1 MiB.
    private const int CloseAtLoad = 2;

    /// <summary>Requests that are not answered yet, and replies and events that are not sent yet.</summary>
    public SharedBuffer Buffers { get; } =
        WithRoomForLargeRequest(buffers.New(SettingOf(options.MaxBufferedBytes), divisor: 16, copies: CloseAtLoad), options);

    public SharedBuffer WatchBytes { get; } = buffers.New(SettingOf(options.MaxWatchBytes), divisor: null);

    /// <summary>Sets the bytes of a connection. Returns false, and releases them, if the caller must close the connection.</summary>
    /// <param name="part">A part of <see cref="Buffers"/>.</param>
    public bool TryHold(SharedBuffer.Part part, long bytes, IPEndPoint client)
    {
        var before = part.Bytes;
        part.Set(bytes);
        if (part.Bytes <= Math.Max(before, SmallBytes) || part.TotalLoad < CloseAtLoad)
            return true;
        part.Close();
        serverLog.OnLimit("max-buffered-bytes", $"Too many bytes wait in all connections. The one of {client} has {bytes}, and is closed");
        return false;
    }

    // The options do not know whether a value was set. Both sizes have the same default.
    private static ByteSetting SettingOf(int bytes) => new(bytes, bytes == ZooKeeperOptions.DefaultWatchBytes);

    // A request counts twice: in the buffer that has received it, and until it is answered.
    private static SharedBuffer WithRoomForLargeRequest(SharedBuffer usual, ZooKeeperOptions options) =>
        options.MaxRequestBytes > ZooKeeperOptions.DefaultRequestBytes && 2L * options.MaxRequestBytes > usual.MaxBytes
            ? new SharedBuffer(2L * options.MaxRequestBytes)
            : usual;
}
