using System.Net;
using System.Net.Sockets;
using Akka.Configuration;

namespace Paxos.Remoting.Sockets;

/// <summary>The settings in akka.remote.dot-netty.tcp. Akka.Remote's reference.conf documents them.</summary>
internal sealed class TransportSettings
{
    private readonly bool hasNoDelay;
    private readonly bool keepsAlive;
    private readonly int sendBufferBytes;
    private readonly int receiveBufferBytes;

    public TransportSettings(Config config)
    {
        if (config.GetString("byte-order", "little-endian") is var order && order != "little-endian")
        {
            throw new ConfigurationException(
                $"akka.remote.dot-netty.tcp.byte-order is {order}, but this transport supports only little-endian. Set "
                + "transport-class in the same section to \"Akka.Remote.Transport.DotNetty.TcpTransport, Akka.Remote\".");
        }
        Host = config.GetString("hostname") is { Length: > 0 } host ? host : IPAddress.Any.ToString();
        Port = config.GetInt("port");
        PublicHost = config.GetString("public-hostname") is { Length: > 0 } publicHost ? publicHost : Host;
        PublicPort = config.GetInt("public-port") is > 0 and var publicPort ? publicPort : null;
        MaxFrameBytes = config.GetByteSize("maximum-frame-size") ?? 128_000;
        Backlog = config.GetInt("backlog", 4096);
        ConnectTimeout = TimerLimits.Clamp(config.GetTimeSpan("connection-timeout", TimeSpan.FromSeconds(15)));
        PreferredFamily = config.GetBoolean("dns-use-ipv6") ? AddressFamily.InterNetworkV6 : AddressFamily.InterNetwork;
        hasNoDelay = config.GetBoolean("tcp-nodelay", true);
        keepsAlive = config.GetBoolean("tcp-keepalive", true);
        sendBufferBytes = (int)(config.GetByteSize("send-buffer-size") ?? 0);
        receiveBufferBytes = (int)(config.GetByteSize("receive-buffer-size") ?? 0);
        ReusesAddress = config.GetString("tcp-reuse-addr", "off-for-windows") switch
        {
            "off-for-windows" => !OperatingSystem.IsWindows(),
            _ => config.GetBoolean("tcp-reuse-addr"),
        };
    }

    public string Host { get; }

    /// <summary>0: any free port.</summary>
    public int Port { get; }

    public string PublicHost { get; }

    /// <summary>The port that other systems use. Null: the one on which the transport listens.</summary>
    public int? PublicPort { get; }

    public long MaxFrameBytes { get; }

    public int Backlog { get; }

    public TimeSpan ConnectTimeout { get; }

    public AddressFamily PreferredFamily { get; }

    public bool ReusesAddress { get; }

    public void ApplyTo(Socket socket)
    {
        socket.NoDelay = hasNoDelay;
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, keepsAlive);
        // 0: keep the default of the operating system.
        if (sendBufferBytes > 0)
            socket.SendBufferSize = sendBufferBytes;
        if (receiveBufferBytes > 0)
            socket.ReceiveBufferSize = receiveBufferBytes;
    }
}
