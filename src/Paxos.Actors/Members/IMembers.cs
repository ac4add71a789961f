using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;

namespace Paxos.Actors.Members;

/// <summary>
/// Changes the members of a running cluster, and their leader. Any node accepts a call, but only one change is made at a time. A call
/// completes when a quorum of the new voters holds everything that was acknowledged. It takes at most <c>paxos.operation-timeout</c>.
/// </summary>
/// <remarks>
/// All methods throw <see cref="MembershipRefusedException"/> if the change was refused, <see cref="NotAppliedException"/> if there is no
/// leader or this node is not a member, and <see cref="OutcomeUnknownException"/> if the change may be made, now or later. A malformed
/// id of a node causes an <see cref="ArgumentException"/>.
/// </remarks>
public interface IMembers
{
    /// <summary>
    /// Orders the empty founders to found a new cluster, and waits for it for up to <c>paxos.found-after</c> longer than other calls. One
    /// call on one founder is enough. Do not call it at each start, because it would found an empty cluster if all volumes are missing.
    /// </summary>
    /// <returns>True for each call during the founding. False if the cluster existed already, so that nothing was changed.</returns>
    /// <exception cref="MembershipRefusedException">Not all founders answer. The order has ended.</exception>
    /// <exception cref="NotAppliedException">This node is no founder, or takes no part.</exception>
    /// <exception cref="OutcomeUnknownException">The founders may still form the cluster. You can repeat the call.</exception>
    Task<bool> FoundAsync(CancellationToken ct = default);

    /// <summary>Adds a node that was started with <c>paxos.join</c>. The node becomes a voter when it has caught up.</summary>
    /// <remarks>If this node has not heard the new node yet, the call waits for it for up to 3 s.</remarks>
    /// <param name="address">The remoting address that the node gives itself, as HOST:PORT. Null: the address is not checked.</param>
    /// <exception cref="ArgumentException">The address is malformed.</exception>
    Task<ConfigurationStatus> AddAsync(string node, string? address = null, CancellationToken ct = default);

    /// <summary>Removes a voter or a learner, whether it is up or down. It may be the leader or this node.</summary>
    Task<ConfigurationStatus> RemoveAsync(string node, CancellationToken ct = default);

    /// <summary>Makes a learner a voter if it has caught up. The leader does this by itself for added nodes.</summary>
    Task<ConfigurationStatus> PromoteAsync(string node, CancellationToken ct = default);

    /// <summary>
    /// Replaces a member that has lost its data directory. Start the new node with the same name, an empty directory and <c>paxos.join</c>.
    /// It gets the vote of the old node when it has caught up. The old node must never run again.
    /// </summary>
    /// <inheritdoc cref="AddAsync"/>
    Task<ConfigurationStatus> ReplaceAsync(string node, string? address = null, CancellationToken ct = default);

    /// <summary>Transfers the leadership of the group default, and completes when this node sees the given voter lead it.</summary>
    /// <remarks>If the new leader also leads other groups, leader balancing may move some of them to other nodes.</remarks>
    Task TransferLeadershipAsync(string node, CancellationToken ct = default);

    /// <summary>
    /// Pauses self-healing in the whole cluster, until <see cref="ResumeHealingAsync"/> is called. When the call completes, self-healing
    /// makes no further change. A node that was promised a vote still gets it. The pause survives restarts and new leaders.
    /// </summary>
    Task PauseHealingAsync(CancellationToken ct = default);

    /// <summary>Ends the pause of self-healing. The time for which a member was silent during the pause counts.</summary>
    Task ResumeHealingAsync(CancellationToken ct = default);
}
