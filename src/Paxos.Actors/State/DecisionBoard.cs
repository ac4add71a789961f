using Akka.Actor;
using Paxos.Protocol;
using Paxos.Protocol.Membership;

namespace Paxos.Actors.State;

/// <summary>The facts that the actors of decisions share, and that gate their protocol. Any thread may read them.</summary>
/// <inheritdoc cref="StatusBoard" path="/remarks"/>
internal sealed class DecisionBoard
{
    private volatile RoleFacts roles = new(Known: null, HasOldRecords: true, AwaitsStore: false, IsVoter: false);
    private volatile StoreFacts store = new();
    private volatile uint opened;
    private volatile IActorRef? callReceiver;
    private volatile IActorRef? proposer;
    private long openBytes;

    public StoreWitness Witness { get; } = new();

    /// <summary>RoleSupervisor writes it.</summary>
    /// <remarks>
    /// A reader with a stale value asks the voters instead of the store, or waits for its next timer.
    /// </remarks>
    public RoleFacts Roles => roles;

    /// <summary>StoreReport writes it after each turn of the learner.</summary>
    /// <remarks>
    /// A stale value can begin a change of the voters early or late. An early change cannot lose a decision, because a voter copies what it
    /// lacks before it votes. It only pauses decisions until then. An acceptor with a stale value opens a few more instances, for which
    /// the disk's reserve has room.
    /// </remarks>
    public StoreFacts Store => store;

    /// <summary>The bytes of the open instances. InstanceSweeps writes it, in the acceptor.</summary>
    /// <remarks>With a stale value, the node admits or refuses a few calls too many. The acceptor enforces its own limit.</remarks>
    public long OpenBytes => Volatile.Read(ref openBytes);

    public KnownValues? Known => roles.Known;

    /// <summary>True until the node has imported the decisions of an earlier release, and the cluster has an epoch with a store.</summary>
    public bool IsMigrating => roles is { HasOldRecords: true } or { AwaitsStore: true };

    /// <summary>The last epoch that this node has durably opened, or 0 while it waits for the import. EpochsActor writes it.</summary>
    /// <remarks>
    /// The epoch only rises, and the old records never come back. So a stale value is too low, which delays the next change of the voters.
    /// </remarks>
    public uint OpenEpoch => roles.HasOldRecords ? 0 : opened;

    /// <summary>Why the node cannot decide, or null. A node with such a reason is not ready, and is not handed a leadership.</summary>
    /// <remarks>A stale value delays a handover, or lets one pass. The log does not depend on the store, so both are safe.</remarks>
    public string? WhyNotReady => roles switch
    {
        { Known: null } => "This node is opening its store of decisions.",
        { IsVoter: true, HasOldRecords: true } => "This node is importing the decisions of an earlier release.",
        { IsVoter: true, AwaitsStore: true } => "This node waits until a majority of the voters has imported its decisions.",
        _ => null,
    };

    /// <summary>The node's DecisionsActor. EndpointActor writes it, and forwards the calls of readers that still see null.</summary>
    public IActorRef? CallReceiver => callReceiver;

    /// <summary>The proposer, or null while it is down. RoleSupervisor writes it.</summary>
    /// <remarks>A reply that goes to a stale reference is a lost message, which Paxos tolerates.</remarks>
    public IActorRef? Proposer => proposer;

    public void PublishCallReceiver(IActorRef actor) => callReceiver = actor;

    public void PublishProposer(IActorRef? actor) => proposer = actor;

    public void PublishRoles(RoleFacts facts) => roles = facts;

    public void PublishStore(StoreFacts facts) => store = facts;

    public void PublishEpoch(uint epoch) => opened = epoch;

    public void PublishOpenBytes(long bytes) => Volatile.Write(ref openBytes, bytes);

    /// <inheritdoc cref="Pong.LacksDecisions"/>
    public bool Lacks(Configuration current, NodeId self) => current.IndexOfVoter(self) < 0 && (roles.HasOldRecords || store.Lags);

    /// <param name="Known">Null until the learner has checked the store against its last mark.</param>
    /// <param name="HasOldRecords">True until the import of the old format has ended.</param>
    /// <param name="AwaitsStore">True while the configuration in force has no store, so that nobody votes.</param>
    public sealed record RoleFacts(KnownValues? Known, bool HasOldRecords, bool AwaitsStore, bool IsVoter);
}
