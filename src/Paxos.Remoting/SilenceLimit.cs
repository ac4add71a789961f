using System.Net.Sockets;
using Akka.Actor;

namespace Paxos.Remoting;

/// <summary>
/// Ends a connection to a member of the cluster if nothing arrives on it. After lost packets, TCP would retransmit ever more rarely, so a
/// new connection heals sooner. The app's other connections keep Akka's limit.
/// </summary>
internal sealed class SilenceLimit(ActorSystem system)
{
    // Longer than the 4 s between the heartbeats of a system with Akka's defaults.
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan AkkasPause = TimeSpan.FromSeconds(120);

    // If the app has chosen a limit, Akka.Remote applies it to all connections.
    private readonly bool isOn =
        system.Settings.Config.GetTimeSpan("akka.remote.transport-failure-detector.acceptable-heartbeat-pause") == AkkasPause;

    /// <summary>The address at which the other system listens. Null: it has not said yet.</summary>
    public (string Host, int Port)? Peer { get; set; }

    /// <summary>Waits until the socket can be read. A pause of this process does not count, because the bytes then wait in the socket.</summary>
    /// <exception cref="SocketException">A member has been silent for too long.</exception>
    public void AwaitBytes(Socket socket)
    {
        while (!socket.Poll(Limit, SelectMode.SelectRead))
        {
            if (isOn && Peer is var (host, port) && PeerLinks.AnyTo(system, host, port))
                throw new SocketException((int)SocketError.TimedOut);
        }
    }
}
