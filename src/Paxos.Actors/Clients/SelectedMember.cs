using Akka.Actor;
using Paxos.Protocol;
using Paxos.Protocol.Membership;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Clients;

/// <summary>A member that runs calls of a client, or could do so, and what the client knows of it.</summary>
internal sealed class SelectedMember(Address address, IActorRef receptionist, TimeSpan heardAt)
{
    /// <summary>
    /// At most this many messages with calls may be on their way to a near member. Later calls wait, and share a message when the earlier
    /// messages have arrived.
    /// </summary>
    public const int MaxUntaken = 16;

    private const int MaxUntakenIfDistant = 128;

    private readonly RoundTrip roundTrip = new();

    // The sequence numbers of the batches of calls that the member has not acknowledged.
    private readonly Queue<ulong> untaken = new();

    // The member's answer to the last ping.
    private Proto.Standing? report;

    // Stands in for the round trip until that has enough samples.
    private ulong? fastestMs;

    // When the oldest ping since the last answer left.
    private TimeSpan? askedAt;

    public Address Address => address;

    public IActorRef Receptionist => receptionist;

    public TimeSpan HeardAt { get; private set; } = heardAt;

    /// <summary>The member's clock in its last answer to a ping.</summary>
    public ulong ClockMs { get; private set; }

    /// <summary>The number of messages with calls that the member has not confirmed.</summary>
    public int Untaken => untaken.Count;

    public Lineage Lineage { get; private set; }

    /// <summary>The leader that the member names, or null.</summary>
    public Address? Leader { get; private set; }

    /// <summary>The round of the last leader that the member has named.</summary>
    public ulong LeaderRound { get; private set; }

    public Pacing Pacing { get; } = new(MaxUntaken, MaxUntakenIfDistant);

    public TimeSpan RoundTrip => TimeSpan.FromMilliseconds(Math.Max(roundTrip.Ms, fastestMs ?? 0));

    public void OnPinged(TimeSpan now) => askedAt ??= now;

    /// <summary>Returns true if a ping has had no answer for this long, besides the round trip.</summary>
    public bool HasMissedPing(TimeSpan now, TimeSpan patience) => now - askedAt >= patience + RoundTrip;

    /// <summary>Returns null if the member has not said.</summary>
    public Proto.Fitness? FitnessFor(string service) =>
        report is not null && report.Services.TryGetValue(service, out var fitness) ? fitness : null;

    public void OnSent(ulong message) => untaken.Enqueue(message);

    public void OnHeard(ulong takenMessage, TimeSpan now)
    {
        (HeardAt, askedAt) = (now, null);
        while (untaken.TryPeek(out var oldest) && oldest <= takenMessage)
            untaken.Dequeue();
    }

    public void OnPong(MemberPong pong, Address? leader)
    {
        (ClockMs, Leader, Lineage) = (Math.Max(ClockMs, pong.Content.ClockMs), leader, pong.Lineage);
        var (standing, now) = (pong.Content.Standing, pong.HeardAt);
        // A receipt for calls has no services.
        if (standing.Services.Count > 0)
            report = standing;
        if (leader is not null)
            LeaderRound = standing.LeaderRound;
        if (standing.AskedAtMs == 0)
            return;
        var tookMs = (ulong)now.TotalMilliseconds - Math.Min(standing.AskedAtMs, (ulong)now.TotalMilliseconds);
        fastestMs = Math.Min(tookMs, fastestMs ?? tookMs);
        roundTrip.Add(tookMs);
        Pacing.RoundTripMs = roundTrip.Ms;
    }

    /// <summary>
    /// Returns true if the client is to move to another member, which names this leader. Silence alone is no reason, because the member
    /// may be busy, and a member that is cut off may name an old leader.
    /// </summary>
    /// <param name="round">The round of that leader.</param>
    /// <param name="isSilent">True if this member has missed a ping.</param>
    public bool IsWorseThan(Address other, Address? named, ulong round, bool isSilent)
    {
        if (named is null || round < LeaderRound)
            return false;
        if (other == Leader)
            return true;
        return named != address && (Leader is null || isSilent || (LeaderRound > 0 && round > LeaderRound));
    }
}
