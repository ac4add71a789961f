using Paxos.Protocol.Log;

namespace Paxos.Protocol.MultiPaxos;

/// <summary>
/// Decides whether there is a leader, and when this node stands, as in OmniPaxos (EuroSys 2023, section 5). Safety does not depend on it. A
/// node stands only if it hears a quorum, and hears neither a working leader nor a node that hears one. So a single broken link does not
/// depose a leader.
/// </summary>
internal sealed class Election(GroupView group, LogOptions options)
{
    private readonly NodeId self = group.Self;

    // This node, with its incarnation in the first configuration that names it.
    private Member? member = group.Configuration.Find(group.Self);
    private bool isWaiting;
    private bool isResigned;

    // How often this node has stood since it last heard from a leader. Counted up to 4.
    private int attempts;

    // The highest ballot was promised before this process, or the acceptor, started.
    private bool isRemembered;

    // A node that was added later begins with a configuration that its log has yet to reach, and would ask the wrong quorum.
    private bool isInForce = group.Configuration.Epoch == options.FirstEpoch;

    // The process of the leader when its ballot was seen. A restarted process does not lead any more.
    private ulong boot;

    /// <summary>The highest ballot that this node has seen.</summary>
    public Ballot Highest { get; private set; }

    /// <summary>True if the node of the highest ballot was seen to lead.</summary>
    public bool IsProven { get; private set; }

    public bool IsOwn { get; set; }

    /// <summary>The leader, if it is known and reachable. Otherwise default.</summary>
    public NodeId Leader => IsProven && Highest.Node != self && IsAlive(Highest.Node) ? Highest.Node : default;

    public bool MayStand => isInForce && HasVote && group.HearsQuorum && !isResigned;

    /// <summary>A vote belongs to one incarnation. A node that replaced a lost one must not use the vote of the lost one.</summary>
    public bool HasVote => member is { } own && group.Configuration.Voters.Contains(own);

    public void Observe(Ballot ballot, bool isLeading, bool isRemembered, Effects effects)
    {
        if (ballot < Highest || (ballot == Highest && (IsProven || !isLeading)))
            return;
        var isNew = ballot > Highest;
        Highest = ballot;
        IsProven = isLeading;
        this.isRemembered = isRemembered;
        boot = group.BootOf(ballot.Node);
        if (isLeading)
            attempts = 0;
        if (isNew || isLeading)
            StopWaiting(effects);
        Judge(effects);
    }

    public void OnHearing(Effects effects)
    {
        if (boot == 0)
        {
            boot = group.BootOf(Highest.Node);
        }
        else if (group.Connectivity.Heard.TryGetValue(Highest.Node, out var own) && own.Boot != boot)
        {
            // The leader has restarted, or it began to lead while this node did not hear it. In the second case, it announces itself again.
            boot = own.Boot;
            IsProven = false;
        }
        Judge(effects);
    }

    public void OnConfiguration(Effects effects)
    {
        isInForce = true;
        member ??= group.Configuration.Find(self);
        Judge(effects);
    }

    /// <summary>Returns true if this node stands for leader now.</summary>
    public bool OnTimer()
    {
        isWaiting = false;
        if (IsOwn || !MayStand)
            return false;
        attempts = Math.Min(attempts + 1, 4);
        return true;
    }

    public void Resign() => isResigned = true;

    public void Reinstate(Effects effects)
    {
        isResigned = false;
        Judge(effects);
    }

    public void Judge(Effects effects)
    {
        if (!group.HearsQuorum)
            attempts = 0;
        if (IsOwn || !MayStand)
        {
            StopWaiting(effects);
            return;
        }
        var isAlive = Highest.Node != self && Highest != Ballot.None && IsAlive(Highest.Node);
        if (isAlive && IsProven)
        {
            StopWaiting(effects);
        }
        else if (!isWaiting)
        {
            isWaiting = true;
            // The node of the highest ballot gets time to become the leader. If that ballot has the name of this node, another node may
            // lead already. Otherwise, a short random delay keeps two nodes from standing at once.
            if ((isAlive || Highest.Node == self) && !IsBeginning)
                effects.StartTimer(Timer.Stand, options.ElectionTimeout * Backoff, options.ElectionTimeout * 2 * Backoff);
            else
                effects.StartTimer(Timer.Stand, TimeSpan.Zero, options.StandWithin * Backoff);
        }
    }

    // If the second attempt fails too, the nodes are probably busy, and more elections make them busier.
    private int Backoff => 1 << Math.Max(attempts - 1, 0);

    // The whole cluster has just started, so waiting for the last leader is useless: this node has promised nothing since its start, all
    // voters that it hears have restarted, and no node can have had a quorum without this one.
    private bool IsBeginning
    {
        get
        {
            if (!isRemembered)
                return false;
            foreach (var (node, pong) in group.Connectivity.Heard)
            {
                if ((!pong.IsNew && group.Configuration.IndexOfVoter(node) >= 0) || MayLead(node, pong.Hears))
                    return false;
                foreach (var reported in pong.Reports.AsSpan())
                {
                    if (MayLead(reported.Node, reported.Hears))
                        return false;
                }
            }
            return true;
        }
    }

    private bool MayLead(NodeId node, EquatableArray<NodeId> hears) =>
        group.Configuration.IndexOfVoter(node) >= 0
        && group.Configuration.IsQuorumHeard(node, other => other != self && hears.AsSpan().Contains(other));

    private bool IsAlive(NodeId leader) => group.MayLead(leader, boot);

    private void StopWaiting(Effects effects)
    {
        if (!isWaiting)
            return;
        isWaiting = false;
        effects.StopTimer(Timer.Stand);
    }

    public void Write(CanonicalWriter writer)
    {
        writer.Ballot(Highest);
        writer.Flag(IsProven);
        writer.Flag(IsOwn);
        writer.Flag(isWaiting);
        writer.Flag(isInForce);
        writer.Flag(isResigned);
        writer.Flag(isRemembered);
        writer.Number(boot);
        writer.Number((ulong)attempts);
    }

    public void Read(ref CanonicalReader reader)
    {
        Highest = reader.Ballot();
        IsProven = reader.Flag();
        IsOwn = reader.Flag();
        isWaiting = reader.Flag();
        isInForce = reader.Flag();
        isResigned = reader.Flag();
        isRemembered = reader.Flag();
        boot = reader.Number();
        attempts = (int)reader.Number();
    }
}
