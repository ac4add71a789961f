using Akka.Actor;

namespace Paxos.Remoting.Sockets;

/// <summary>Akka.Remote refuses all messages between this actor system and a running one.</summary>
/// <param name="IsByPeer">True if the other system refuses this one. False if this system refuses the other one, or both do.</param>
/// <param name="IsBypassed">True while a <see cref="QuarantineBypass"/> is connected to the other system.</param>
internal sealed record Quarantine(Address Peer, bool IsByPeer, bool IsBypassed) : INoSerializationVerificationNeeded
{
    public override string ToString() =>
        (IsByPeer ? $"{Peer} has quarantined this actor system." : $"This actor system has quarantined {Peer}.")
        + (IsBypassed ? " Paxos bypasses the quarantine, but the app's own messages" : " Messages")
        + " between them are lost until the quarantined system restarts.";
}

/// <summary>What one link knows of a quarantine. Any thread may use it.</summary>
/// <remarks>Only a refused handshake counts, because Akka.Remote also quarantines each watched system that has died.</remarks>
internal sealed class LinkQuarantine(Address peer, TimeProvider time)
{
    /// <summary>How long a refused handshake is taken as proof of a quarantine. A link in use retries within this time.</summary>
    public static readonly TimeSpan Memory = TimeSpan.FromSeconds(25);

    // A peer that refuses this system first accepts the association, and then ends it.
    private static readonly TimeSpan AcceptedAfter = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private volatile IActorRef? courier;
    private TimeSpan? refusedAt;
    private TimeSpan? associatedAt;
    private bool isByPeer;

    /// <summary>False if the peer is a member that could not answer, because it has no bypass of its own.</summary>
    public bool MayBypass { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = true;

    /// <summary>Carries the link's messages while it is connected to the peer. Otherwise null.</summary>
    public IActorRef? Courier { get => courier; set => courier = value; }

    /// <summary>Null: no quarantine is known.</summary>
    public Quarantine? Current
    {
        get
        {
            lock (gate)
                return courier is not null || (Now - refusedAt < Memory && !IsAccepted) ? new(peer, isByPeer, courier is not null) : null;
        }
    }

    private TimeSpan Now => time.GetElapsedTime(0);

    private bool IsAccepted => Now - associatedAt >= AcceptedAfter;

    public void OnRefused(bool byPeer)
    {
        lock (gate)
            (refusedAt, associatedAt, isByPeer) = (Now, null, byPeer);
    }

    public void OnAssociation(bool isUp)
    {
        lock (gate)
            (refusedAt, associatedAt) = (IsAccepted ? null : refusedAt, isUp ? Now : null);
    }
}
