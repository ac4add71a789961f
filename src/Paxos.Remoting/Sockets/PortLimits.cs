using Akka.Configuration;

namespace Paxos.Remoting.Sockets;

/// <summary>The limits of the port for other systems. The reference.conf of Paxos.Actors documents them in paxos.limits.nodes.</summary>
internal sealed class PortLimits(Config all)
{
    public const string Path = "paxos.limits.nodes";

    public int MaxConnections { get; } = new TransportReader(all).Number($"{Path}.max-connections", 1000);

    public int MaxConnectionsPerAddress { get; } = new TransportReader(all).Number($"{Path}.max-connections-per-address", 200);

    public int MaxHandshakes { get; } = new TransportReader(all).Number($"{Path}.max-handshakes", 100);
}
