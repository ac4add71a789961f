using Paxos.Protocol.Log;

namespace Paxos.Protocol.Raft;

/// <summary>
/// Decides whom a server follows, and when it starts an election. Nodes hear each other through the failure detector, so an idle group
/// needs no messages of its own. Safety does not depend on this class.
/// </summary>
internal sealed class Election(GroupView group, ServerLog log, LogOptions options)
{
    // This node, with its incarnation in the first configuration that names it. A node that replaced a lost one must not use the vote of
    // the lost one.
    private Member? member = log.InForce.Configuration.Find(group.Self);

    private NodeId leader;

    // The process of the leader when it sent its first message. A restarted process does not lead any more.
    private ulong boot;
    private bool isResigned;

    // How often this server has started an election since it last heard from a leader. Counted up to 4.
    private int attempts;

    /// <summary>The leader of the current term, if it works and hears a quorum.</summary>
    public NodeId Leader { get; private set; }

    /// <summary>True while the election timeout runs. It also limits the time of an election.</summary>
    public bool IsWaiting { get; private set; }

    /// <summary>
    /// A removed server may be needed until the new configuration is committed (T 4.2.2). A node that was added later begins with a
    /// configuration that its log has yet to reach, and would ask the wrong quorum.
    /// </summary>
    public bool MayStand =>
        member is { } own
        && (log.InForce.Slot > 0 || log.InForce.Configuration.Epoch == options.FirstEpoch)
        && log.MayVote(own)
        && group.HearsQuorum
        && !isResigned;

    public void OnConfiguration() => member ??= log.InForce.Configuration.Find(group.Self);

    public void Follow(NodeId node, Effects effects)
    {
        if (leader == node && Leader == node)
            return;
        (leader, boot, attempts) = (node, group.BootOf(node), 0);
        Judge(isBusy: false, effects);
    }

    /// <summary>The term has ended, or the leader does not lead any more.</summary>
    public void Forget() => (leader, Leader) = (default, default);

    /// <summary>Returns false if this server would not follow the node anyway.</summary>
    public bool Forget(NodeId node)
    {
        if (node != leader)
            return false;
        Forget();
        return true;
    }

    public void OnHearing()
    {
        if (boot == 0)
            boot = group.BootOf(leader);
        // The leader has restarted, or it was not heard when it began to lead. In the second case, it soon sends another message.
        else if (group.Connectivity.Heard.TryGetValue(leader, out var own) && own.Boot != boot)
            Forget();
    }

    /// <summary>Returns true if this server starts an election now.</summary>
    public bool OnTimer()
    {
        IsWaiting = false;
        if (!MayStand)
            return false;
        attempts = Math.Min(attempts + 1, 4);
        return true;
    }

    public void Resign() => isResigned = true;

    public void Reinstate() => isResigned = false;

    /// <summary>Starts or stops the election timeout.</summary>
    /// <param name="isBusy">True if this server leads.</param>
    public void Judge(bool isBusy, Effects effects)
    {
        var mayLead = leader != default && group.MayLead(leader, boot);
        // A lost leader counts again only after a new message from it. Its server may have failed although its process runs.
        if (!mayLead && Leader != default)
            leader = default;
        Leader = mayLead ? leader : default;
        if (!group.HearsQuorum)
            attempts = 0;
        if (isBusy || Leader != default || !MayStand)
        {
            if (IsWaiting)
                effects.StopTimer(Timer.Stand);
            IsWaiting = false;
        }
        else if (!IsWaiting)
        {
            // The failure detector has waited for the leader already, so a short random delay is enough to keep two servers from standing
            // at once (P 5.2). After a failed election, it must be longer.
            IsWaiting = true;
            if (attempts == 0)
                effects.StartTimer(Timer.Stand, TimeSpan.Zero, options.StandWithin);
            else
                GiveTime(effects);
        }
    }

    /// <summary>Gives a candidate time to become the leader. The timeout is random, and longer after failed elections.</summary>
    public void GiveTime(Effects effects)
    {
        var backoff = 1 << Math.Max(attempts - 1, 0);
        effects.StartTimer(Timer.Stand, options.ElectionTimeout * backoff, options.ElectionTimeout * 2 * backoff);
        IsWaiting = true;
    }

    public void Write(CanonicalWriter writer)
    {
        writer.Node(leader);
        writer.Node(Leader);
        writer.Number(boot);
        writer.Flag(isResigned);
        writer.Flag(IsWaiting);
        writer.Number((ulong)attempts);
    }

    public void Read(ref CanonicalReader reader)
    {
        leader = reader.Node();
        Leader = reader.Node();
        boot = reader.Number();
        isResigned = reader.Flag();
        IsWaiting = reader.Flag();
        attempts = (int)reader.Number();
    }
}
