using Akka.Actor;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;

namespace Paxos.Actors.Log;

/// <summary>
/// Compares the digests of a replica with those of the other members. If they differ, it reports that, and keeps the replica's state.
/// </summary>
internal sealed class ReplicaChecks(
    LogContext log, Replica replica, DifferingState differing, ReplicaReport report, Effects effects, ITimerScheduler timers)
{
    private readonly DigestComparison digests = new(log.Group.Node.Self.Id);

    // The node may know a newer configuration that the group has not adopted yet.
    private Configuration Voters => replica.InForce?.Configuration ?? log.First;

    /// <summary>Call this after each step of the learner, before its effects are carried out.</summary>
    public void OnStep()
    {
        digests.OnApplied(replica, Voters, effects);
        if (digests.AgreedSlot > 0)
            log.Board.PublishAgreed();
        differing.OnStep(digests.AgreedSlot, digests.ConfirmedSlot);
        if (digests.BeginWait(replica, Voters) is { } pause)
            timers.StartSingleTimer(CompareDigests.Instance, CompareDigests.Instance, log.Group.Node.Draw(pause / 2, pause));
    }

    /// <param name="isSilent">True: the wait ends, but no other node hears of this replica.</param>
    public void OnTimer(bool isSilent) => digests.OnTimer(replica, Voters, isSilent ? new Effects() : effects);

    public void On(NodeId from, StateDigest digest) => digests.On(from, digest, replica, Voters, effects);

    /// <summary>Returns an offer for a node whose replay differs, or null if this replica may contradict that node's record.</summary>
    public StateOffered? OfferFor(ReplicaPrint recorded) => recorded.Matches(replica) is var matches
        && !replica.RestoreChangedHash && (matches ?? digests.AgreedSlot >= recorded.Slot)
            ? new StateOffered(recorded.Slot, IsProven: matches is true)
            : null;

    public void On(Connectivity view) => digests.On(view);

    public void On(Disagreement disagreement)
    {
        if (disagreement.Nodes.Any(other => other.Slot > (disagreement.IsOnlyInState ? digests.ConfirmedSlot : digests.AgreedSlot)))
            differing.OnDisagreement(disagreement.IsOnlyInState);
        report.On(disagreement);
    }

    public void OnDiverged()
    {
        differing.OnDiverged();
        report.OnDiverged();
    }

    /// <summary>The learner must call <see cref="OnTimer"/>.</summary>
    public sealed record CompareDigests : INoSerializationVerificationNeeded
    {
        public static readonly CompareDigests Instance = new();
    }
}
