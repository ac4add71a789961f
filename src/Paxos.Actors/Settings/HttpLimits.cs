using Akka.Configuration;

namespace Paxos.Actors.Settings;

/// <summary>The limits of the HTTP port (<c>paxos.limits.http</c>). 0 means that there is no limit.</summary>
internal sealed class HttpLimits
{
    public const string Path = "paxos.limits.http";

    // Less would refuse ordinary requests.
    private const int MinHeaderBytes = 1024;
    private const int MinBufferBytes = 4096;

    public HttpLimits(Config section)
    {
        var read = new SettingReader(section, Path);
        MaxConnections = read.Number("max-connections", 0, int.MaxValue);
        MaxConnectionsPerAddress = read.Number("max-connections-per-address", 0, int.MaxValue);
        MaxRequestsPerSecond = read.Number("max-requests-per-second", 0, int.MaxValue);
        MaxHeaderBytes = read.Number("max-header-bytes", MinHeaderBytes, int.MaxValue);
        MaxBodyBytes = read.AtLeastOne("max-body-bytes");
        MaxBufferedBytes = MemoryBudget.Share(read.AtLeastOne("max-buffered-bytes"), 16);
        ConnectionBufferBytes = (int)MemoryBudget.Share(read.Number("connection-buffer-bytes", MinBufferBytes, int.MaxValue), 8192);
        HeaderTimeout = read.Duration("header-timeout");
        MinBytesPerSecond = read.Number("min-bytes-per-second", 0, int.MaxValue);
    }

    /// <summary>The defaults of reference.conf.</summary>
    public static HttpLimits Default { get; } = new(PaxosSettings.Defaults().GetConfig(Path));

    public int MaxConnections { get; }

    public int MaxConnectionsPerAddress { get; }

    public int MaxRequestsPerSecond { get; }

    public int MaxHeaderBytes { get; }

    public int MaxBodyBytes { get; }

    public long MaxBufferedBytes { get; }

    public int ConnectionBufferBytes { get; }

    public TimeSpan HeaderTimeout { get; }

    public int MinBytesPerSecond { get; }
}
