using System.Net.Sockets;
using Akka.Actor;
using Paxos.Remoting.Wire;

namespace Paxos.Remoting.Sockets;

/// <summary>
/// Ends a connection of Paxos if nothing arrives on it. After lost packets, TCP would retransmit ever more rarely, so a new connection heals
/// sooner. A connection belongs to Paxos if it leads to a member, or has carried a message of Paxos. The others keep Akka's limit.
/// </summary>
internal sealed class SilenceLimit
{
    private const string Detector = "akka.remote.transport-failure-detector";

    private static readonly TimeSpan AkkasInterval = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan AkkasPause = TimeSpan.FromSeconds(120);
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(1);

    private readonly ActorSystem system;
    private readonly TimeSpan limit;
    private readonly bool isOn;
    private bool hasCarriedOurs;

    public SilenceLimit(ActorSystem system)
    {
        this.system = system;
        // The peer has either our interval of heartbeats, or Akka's.
        var interval = system.Settings.Config.GetTimeSpan($"{Detector}.heartbeat-interval");
        limit = (interval > AkkasInterval ? interval : AkkasInterval) + Margin;
        // If the app has chosen a limit, Akka.Remote applies it to all connections.
        isOn = system.Settings.Config.GetTimeSpan($"{Detector}.acceptable-heartbeat-pause") == AkkasPause && limit < AkkasPause;
    }

    /// <summary>The address at which the other system listens. Null: it has not said yet.</summary>
    public (string Host, int Port)? Peer { get; set; }

    public void OnFrame(ReadOnlySpan<byte> frame)
    {
        if (hasCarriedOurs || !isOn)
            return;
        try
        {
            Peer ??= MessageGuard.AddressIn(frame);
            MessageGuard.MessageIn(frame, out var serializer, out _);
            hasCarriedOurs = serializer is not null && serializer == DetachedMessages.Shared.SerializerId;
        }
        catch (InvalidDataException)
        {
            // Akka.Remote reports the invalid frame.
        }
    }

    /// <summary>Waits until the socket can be read. A pause of this process does not count, because the bytes then wait in the socket.</summary>
    /// <exception cref="SocketException">A peer of Paxos has been silent for too long.</exception>
    public void AwaitBytes(Socket socket)
    {
        while (!socket.Poll(isOn ? limit : Timeout.InfiniteTimeSpan, SelectMode.SelectRead))
        {
            if (hasCarriedOurs || (Peer is var (host, port) && PeerLinks.AnyTo(system, host, port)))
                throw new SocketException((int)SocketError.TimedOut);
        }
    }
}
