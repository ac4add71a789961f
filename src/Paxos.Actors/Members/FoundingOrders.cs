using Akka.Actor;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Roles;
using Paxos.Actors.Settings;
using Paxos.Protocol;
using Paxos.Protocol.Membership;

namespace Paxos.Actors.Members;

/// <param name="DeadlineMs">The caller sets it, so that a call that has waited in a mailbox orders nothing late.</param>
internal sealed record FoundCall(long DeadlineMs, TaskCompletionSource<bool> Done, CancellationToken Canceled)
    : INoSerializationVerificationNeeded;

/// <summary>Passes the orders of the settings and of <see cref="IMembers.FoundAsync"/> to the formation, and answers the callers.</summary>
internal sealed class FoundingOrders(NodeContext node, Formation formation, RecentSenders senders)
{
    private readonly List<FoundCall> waiting = [];

    // The calls whose order the formation has taken, or that came while the founders were carrying out another order.
    private readonly List<FoundCall> taken = [];
    private bool isStartWaiting = node.Settings.Init;

    /// <summary>True if the founders would wait for ever, unless somebody orders the founding.</summary>
    public bool IsOrderMissing => !(isStartWaiting || formation.HasStandingOrder || formation.IsOrdered);

    private bool IsFounding =>
        formation is { State: FormationState.Forming, Genesis.Epoch: Configuration.FirstEpoch } && formation.Search?.Existing is null;

    private bool AreAllOnLoopback => node.Settings.Members.Values.Append(node.Settings.Self).All(founder => founder.Address is ""
        ? senders.All.Any(sender => sender.Member.Id == founder.Id && IsOnLoopback(sender.Address))
        : IsOnLoopback(founder.Address));

    public void Add(FoundCall call) => waiting.Add(call);

    /// <summary>Call it before the formation decides what to write.</summary>
    public void Inform()
    {
        if (formation.Genesis is null)
            formation.HasStandingOrder = node.Settings.Bootstrap || (node.Settings.FoundsOnLoopback && AreAllOnLoopback);
        else if (!IsFounding)
            return;
        var current = waiting.FindAll(call => !IsOver(call) && !call.Canceled.IsCancellationRequested);
        if (IsFounding || ((isStartWaiting || current.Count > 0) && formation.TakeOrder(senders.Contains)))
        {
            isStartWaiting = false;
            taken.AddRange(current);
            waiting.RemoveAll(current.Contains);
        }
    }

    /// <summary>Completes the calls whose outcome is known, or whose time is over.</summary>
    public void Answer(FormationReport report)
    {
        if (waiting.Count + taken.Count == 0)
            return;
        waiting.RemoveAll(call => TryCancel(call) || TryAnswerWaiting(call, report));
        taken.RemoveAll(call => TryCancel(call) || TryAnswerTaken(call, report));
    }

    private static bool TryCancel(FoundCall call) => call.Canceled.IsCancellationRequested && call.Done.TrySetCanceled(call.Canceled);

    private bool TryAnswerWaiting(FoundCall call, FormationReport report)
    {
        if (formation.Reason is { } reason)
            return call.Done.TrySetException(new NotAppliedException(NotAppliedReason.NotMember, $"This node takes no part: {reason}"));
        if (formation.State == FormationState.Open || formation.Search?.Existing is not null)
            return call.Done.TrySetResult(false);
        if (formation.WaitsToBeAdded)
        {
            return call.Done.TrySetException(new NotAppliedException(
                NotAppliedReason.NotMember, $"This node can only join, because {report.WhyNoFounder()}. Send the order to a founder."));
        }
        return IsOver(call) && call.Done.TrySetException(new MembershipRefusedException(
            $"The order was not taken. {report.WhyNotFounded()} Repeat the order when all founders run and reach each other."));
    }

    // The call waits for a leader while it has time, so that the caller's next request is served.
    private bool TryAnswerTaken(FoundCall call, FormationReport report) => formation.State == FormationState.Open
        ? (IsOver(call) || node.Status.Read().IsReady) && call.Done.TrySetResult(true)
        : (IsOver(call) || formation.Reason is not null) && call.Done.TrySetException(new OutcomeUnknownException(
            $"The order was taken, but the cluster has not formed yet. {formation.Reason ?? report.WhyNotFounded()}"));

    private bool IsOver(FoundCall call) => node.Platform.NowMs >= call.DeadlineMs;

    private static bool IsOnLoopback(string address) =>
        address.Split('@')[^1] is var place && place.LastIndexOf(':') is > 0 and var colon
        && OpenPort.IsLocal(place[..colon]);
}
