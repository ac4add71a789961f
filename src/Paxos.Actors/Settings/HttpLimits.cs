using Akka.Configuration;
using Paxos.Actors.Limits;

namespace Paxos.Actors.Settings;

/// <summary>The limits of the HTTP port (<c>paxos.limits.http</c>). 0 means that there is no limit.</summary>
internal sealed class HttpLimits
{
    public const string Path = "paxos.limits.http";

    // Less would refuse ordinary requests.
    private const int MinHeaderBytes = 1024;
    private const int MinBufferBytes = 4096;

    private readonly ClientBuffers buffers;
    private readonly ByteSetting maxBufferedBytes;

    /// <param name="buffers">Null: those of a node with all memory of this process.</param>
    public HttpLimits(Config section, ClientBuffers? buffers = null)
    {
        this.buffers = buffers ??= new ClientBuffers(MemoryBudget.OfProcess);
        var read = new SettingReader(section, Path);
        MaxConnections = read.Number("max-connections", 0, int.MaxValue);
        MaxConnectionsPerAddress = read.Number("max-connections-per-address", 0, int.MaxValue);
        MaxRequestsPerSecond = read.Number("max-requests-per-second", 0, int.MaxValue);
        MaxHeaderBytes = read.Number("max-header-bytes", MinHeaderBytes, int.MaxValue);
        MaxBodyBytes = read.AtLeastOne("max-body-bytes");
        maxBufferedBytes = read.Bytes("max-buffered-bytes");
        ConnectionBufferBytes = (int)Math.Clamp(
            buffers.Budget.TotalBytes / 8192, MinBufferBytes, read.Number("connection-buffer-bytes", MinBufferBytes, int.MaxValue));
        HeaderTimeout = read.Timer("header-timeout");
        MinBytesPerSecond = read.Number("min-bytes-per-second", 0, int.MaxValue);
    }

    /// <summary>The defaults of reference.conf.</summary>
    public static HttpLimits Default { get; } = new(PaxosSettings.Defaults().GetConfig(Path));

    public int MaxConnections { get; }

    public int MaxConnectionsPerAddress { get; }

    public int MaxRequestsPerSecond { get; }

    public int MaxHeaderBytes { get; }

    public int MaxBodyBytes { get; }

    public int ConnectionBufferBytes { get; }

    public TimeSpan HeaderTimeout { get; }

    public int MinBytesPerSecond { get; }

    /// <summary>Returns the buffer for the bodies and the answers of all requests. An answer is also in memory as JSON.</summary>
    public SharedBuffer NewBuffer() => buffers.New(maxBufferedBytes, divisor: 16, copies: 2);
}
