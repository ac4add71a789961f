using Paxos.Protocol.Log;

namespace Paxos.Protocol.Groups;

/// <summary>What a node knows of its groups. The members change in the first group, and the others follow it.</summary>
internal interface IMembershipView
{
    /// <summary>The groups that are open, the first group first. A closed group will begin with the members of that time.</summary>
    IEnumerable<GroupState> Groups { get; }

    /// <summary>The leader of the first group, if this node knows one.</summary>
    NodeId Leader { get; }

    bool TakesPart { get; }

    bool WasRemoved { get; }

    /// <summary>Returns true if the voters of this configuration have taken over the decisions.</summary>
    bool HaveDecisionsMoved(Configuration configuration);

    /// <inheritdoc cref="SingleDecree.DecisionHandover.WhyHarmful"/>
    string? WhyHarmful(Configuration current, Configuration next) => null;
}

/// <summary>The change is made, and the cluster can lose a node again. After a transfer: the other node leads.</summary>
internal sealed record MembersChanged(ulong CallId) : Effect.Told;

/// <summary>The change was not made, and will not be. <paramref name="Why"/> also says what to do.</summary>
internal sealed record ChangeRejected(ulong CallId, string Why) : Effect.Told;

/// <summary>There was no leader to ask, or this node takes no part.</summary>
internal sealed record ChangeNotMade(ulong CallId) : Effect.Told;

/// <summary>The change may have been made, or may be made later.</summary>
/// <param name="MadeIn">The epoch of the change if it was made but the cluster cannot lose a node yet, or 0.</param>
internal sealed record ChangeUnknown(ulong CallId, uint MadeIn) : Effect.Told;

/// <summary>A change needs a node that this node has not heard yet. The message says what to do if the node stays unheard.</summary>
internal sealed class NodeUnheardException(string message) : ArgumentException(message);

/// <summary>
/// Changes the members, and lets another node lead, for the callers of one node. The result comes from this node's own log. A configuration
/// that is not newer has no effect, so a late request does no harm.
/// </summary>
/// <param name="firstId">The first id for requests. Answers to an earlier process may arrive, so its ids must differ.</param>
internal sealed class MemberChanges(NodeId self, IMembershipView view, ulong firstId)
{
    // A leader that gets the same request twice makes the change once.
    private const ulong ResendAfterMs = 1000;

    // Another change is usually over soon, and a node that was late with one heartbeat is heard again.
    private const ulong PatienceMs = 1000;

    // A node that has just started asks to be added before its first heartbeat has reached every member.
    private const ulong FirstHeartbeatMs = 3000;

    private readonly List<Request> requests = [];
    private ulong lastId = firstId;

    /// <param name="changed">The node that is to be added, removed, promoted or replaced. Default: the members stay.</param>
    /// <param name="next">
    /// Returns the next configuration, or throws an <see cref="ArgumentException"/> with the reason why not. Called again if another change
    /// came first, and for a while after a <see cref="NodeUnheardException"/>.
    /// </param>
    public void Change(ulong callId, NodeId changed, Func<Configuration, Configuration> next, Now now, Effects effects) =>
        Begin(new Request(callId, changed, next), now, effects);

    /// <summary>Pauses or resumes self-healing. The members stay the same, so this waits for no other group.</summary>
    public void PauseHealing(ulong callId, Func<Configuration, Configuration> next, Now now, Effects effects) =>
        Begin(new Request(callId, default, next) { IsPause = true }, now, effects);

    public void Transfer(ulong callId, NodeId to, Now now, Effects effects) => Begin(new Request(callId, to, null), now, effects);

    /// <summary>Called several times a second, because changes wait for other nodes.</summary>
    public void OnTick(Now now, Effects effects)
    {
        foreach (var request in requests.ToArray())
            Continue(request, now, effects);
    }

    public void OnApplied(Configuration applied, Now now, Effects effects)
    {
        foreach (var request in requests.ToArray())
        {
            if (request.IsMade || request.Next is not { } next || applied.Epoch < next.Epoch)
                continue;
            // Another node may have asked for the same change first. Then this node's request was refused.
            if (request.IsPause ? applied.Healing.IsPaused == next.Healing.IsPaused : IsAsWanted(request.Node, next, applied))
                request.IsMade = true;
            else if (request.Open.Count == 0)
                continue;
            else
                // Another change came first.
                request.Open.Clear();
            Continue(request, now, effects);
        }
    }

    /// <summary>Returns false if the answer is not for a request of this object.</summary>
    public bool OnRefused(Refused refused, Now now, Effects effects)
    {
        if (requests.Find(request => request.Open.Contains(refused.Id)) is not { } request)
            return false;
        request.Open.Remove(refused.Id);
        // The refusal of a later copy means nothing while an earlier one may still succeed.
        if (request.Open.Count > 0)
            return true;
        switch (refused.Why)
        {
            case Refusal.NoQuorum:
                // One late heartbeat on a busy machine is enough for this refusal.
                Wait(
                    request,
                    request.IsTransfer
                        ? $"The leader does not hear {request.Node}."
                        : $"The leader hears no quorum of what would be {request.Next}: the log would stand still. Start those that are down first.",
                    now,
                    effects);
                break;
            case Refusal.Conflict:
                Wait(request, "A change of the members is under way: try again when it is done.", now, effects);
                break;
            case Refusal.Behind:
                var lacking = string.Join(" and ", refused.Lacking);
                Wait(
                    request,
                    $"{lacking} must first catch up with the log, and run a version that supports the log's rules. Otherwise the loss of one node could "
                    + "lose acknowledged entries. Try again when the status shows no lag. "
                    + "A new voter must also have copied the decisions.",
                    now,
                    effects);
                break;
        }
        return true;
    }

    public void GiveUp(ulong callId, Effects effects)
    {
        if (requests.Find(request => request.CallId == callId) is { } request)
            GiveUp(request, effects);
    }

    private void Begin(Request request, Now now, Effects effects)
    {
        request.BeganMs = now.MonotonicMs;
        requests.Add(request);
        Continue(request, now, effects);
    }

    private void Continue(Request request, Now now, Effects effects)
    {
        request.Unheard = null;
        if (request.IsMade)
        {
            // A removed node may not learn of the change in every group. The others tell it to stop when they no longer need it.
            var isDone = view.Groups.All(group => group.HasSettled(request.Next!.Epoch)) && view.HaveDecisionsMoved(request.Next!);
            if (isDone || request.IsPause || (view.WasRemoved && request.Node == self))
                End(request, new MembersChanged(request.CallId), effects);
            else if (!view.TakesPart)
                GiveUp(request, effects);
        }
        else if (request.IsTransfer && view.Leader == request.Node)
        {
            End(request, new MembersChanged(request.CallId), effects);
        }
        else if (!view.TakesPart)
        {
            GiveUp(request, effects);
        }
        else if (request.Open.Count == 0 || now.MonotonicMs - request.SentMs >= ResendAfterMs || view.Leader != request.AskedOf)
        {
            Ask(request, now, effects);
        }
    }

    private void Ask(Request request, Now now, Effects effects)
    {
        if (view.Groups.FirstOrDefault()?.InForce is not { Configuration: var inForce } || view.Leader == default)
            return;
        if (request.IsTransfer && inForce.IndexOfVoter(request.Node) < 0)
        {
            Reject(request, $"Node {request.Node} has no vote: there are {string.Join(", ", inForce.Voters.Select(voter => voter.Id))}.", effects);
            return;
        }
        if (!request.IsTransfer && request.Open.Count == 0 && !Prepare(request, inForce, now, effects))
            return;
        var id = ++lastId;
        request.Open.Add(id);
        (request.AskedOf, request.SentMs) = (view.Leader, now.MonotonicMs);
        effects.Send(view.Leader, request.IsTransfer ? new Transfer(id, request.Node) : new Reconfigure(id, request.Next!));
    }

    /// <summary>Returns false if the change must wait, or cannot be made.</summary>
    private bool Prepare(Request request, Configuration inForce, Now now, Effects effects)
    {
        // A change that keeps the members waits for no other group.
        if (request.Node != default && view.Groups.FirstOrDefault(group => !Allows(group, inForce, request.Node)) is { } lagging)
        {
            Wait(request, $"Group {lagging.Group} has not adopted configuration {inForce.Epoch} yet. Try again when it has.", now, effects);
            return false;
        }
        // A voter that lacks decisions cannot pass them on to the next voters.
        if (!request.IsPause && !view.HaveDecisionsMoved(inForce))
        {
            Wait(request, $"The voters of configuration {inForce.Epoch} have not all taken over the decisions yet. Try again when they have.", now, effects);
            return false;
        }
        try
        {
            var next = request.Change!(inForce);
            // Most damage is repaired within the patience.
            if (view.WhyHarmful(inForce, next) is { } harm)
            {
                Wait(request, harm, now, effects);
                return false;
            }
            request.Next = next;
            return true;
        }
        catch (NodeUnheardException e) when (now.MonotonicMs - request.BeganMs < FirstHeartbeatMs)
        {
            (request.Unheard, request.WaitsBecause, request.WaitsSinceMs) = (e.Message, null, null);
            return false;
        }
        catch (ArgumentException e)
        {
            Reject(request, e.Message, effects);
            return false;
        }
    }

    private static bool Allows(GroupState group, Configuration newest, NodeId changed) =>
        group.InForce is { } inForce && GroupConfigurations.AllowsChange(inForce.Configuration, newest, changed);

    // If this node has skipped slots with a snapshot, a later configuration may be applied first.
    private static bool IsAsWanted(NodeId changed, Configuration wanted, Configuration applied) =>
        applied.Find(changed) == wanted.Find(changed) && (wanted.IndexOfVoter(changed) < 0 || applied.IndexOfVoter(changed) >= 0);

    private void Wait(Request request, string why, Now now, Effects effects)
    {
        request.WaitsBecause = why;
        request.WaitsSinceMs ??= now.MonotonicMs;
        if (now.MonotonicMs - request.WaitsSinceMs >= PatienceMs)
            Reject(request, why, effects);
    }

    private void Reject(Request request, string why, Effects effects)
    {
        Assertion.Holds(
            request.IsTransfer || request.Open.Count == 0,
            Assertion.RefusedIsNotProposed,
            "A change is reported as rejected while a leader may still make it.");
        End(request, new ChangeRejected(request.CallId, why), effects);
    }

    private void GiveUp(Request request, Effects effects) => End(
        request,
        request.IsMade ? new ChangeUnknown(request.CallId, request.Next!.Epoch)
        : request.Open.Count > 0 ? new ChangeUnknown(request.CallId, MadeIn: 0)
        : (request.Unheard ?? request.WaitsBecause) is { } why ? new ChangeRejected(request.CallId, why)
        : new ChangeNotMade(request.CallId),
        effects);

    private void End(Request request, Effect.Told outcome, Effects effects)
    {
        var wasPending = requests.Remove(request);
        Assertion.Holds(wasPending, Assertion.ExactlyOnce, "A call gets a second outcome.");
        effects.Tell(outcome);
    }

    /// <param name="change">Null: the node is to lead.</param>
    private sealed class Request(ulong callId, NodeId node, Func<Configuration, Configuration>? change)
    {
        public ulong CallId => callId;

        public NodeId Node => node;

        public Func<Configuration, Configuration>? Change => change;

        public bool IsTransfer => change is null;

        public bool IsPause { get; init; }

        public Configuration? Next { get; set; }

        public bool IsMade { get; set; }

        /// <summary>The ids of the requests that were not refused. Each may succeed, now or later.</summary>
        public HashSet<ulong> Open { get; } = [];

        public NodeId AskedOf { get; set; }

        public ulong BeganMs { get; set; }

        public ulong SentMs { get; set; }

        /// <summary>The advice for the caller if the latest attempt has found the node unheard.</summary>
        public string? Unheard { get; set; }

        public string? WaitsBecause { get; set; }

        public ulong? WaitsSinceMs { get; set; }
    }
}
