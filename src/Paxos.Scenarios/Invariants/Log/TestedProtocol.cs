using System.Collections.Immutable;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Scenarios.Invariants;

/// <summary>
/// A log protocol, with what the simulator, scenarios and the exhaustive check must know about it. To test another protocol, add it
/// to <see cref="All"/>.
/// </summary>
internal abstract class TestedProtocol
{
    public static ImmutableArray<TestedProtocol> All { get; } = [new TestedMultiPaxos(), new TestedRaft()];

    /// <summary>The protocol that is tested unless another one is named.</summary>
    public static TestedProtocol Default => All[0];

    /// <summary>Null: there is no protocol with this name.</summary>
    public static TestedProtocol? Find(string name) => All.FirstOrDefault(protocol => protocol.Name == name);

    /// <summary>The names of all protocols.</summary>
    public static string Names => string.Join(", ", All.Select(protocol => protocol.Name));

    public abstract string Name { get; }

    public abstract ILogProtocol Protocol { get; }

    /// <summary>The protocol with small bounds, which a short run reaches.</summary>
    public virtual ILogProtocol Bounded => Protocol;

    /// <summary>The protocol without pre-votes. Null: it has none.</summary>
    public virtual ILogProtocol? WithoutPreVotes => null;

    /// <summary>True: the protocol has terms, and its witness is an <see cref="ITermWitness"/>.</summary>
    public virtual bool HasTerms => false;

    /// <summary>False: all quorums are majorities.</summary>
    public virtual bool HasFlexibleQuorums => true;

    /// <summary>
    /// True: the simulator drops votes of other incarnations when they arrive, as real nodes do. False: the leading role sends messages only
    /// to the members that it knows.
    /// </summary>
    public virtual bool ChecksVotes => false;

    public abstract IWitness CreateWitness(LogInvariants invariants, Marks marks);

    /// <summary>Null: the exhaustive check does not know this protocol.</summary>
    public virtual CheckedProtocol? Check => null;

    /// <summary>Rare events that the witness counts.</summary>
    public abstract IReadOnlyList<string> RareEvents { get; }

    /// <summary>True if an entry of a deposed leader can be chosen after those of its successor.</summary>
    public virtual bool HasLateEntries => true;

    /// <summary>True if a configuration is in force as soon as the leader has appended it, and not only when it is chosen.</summary>
    public virtual bool UsesProposedMembers => false;

    /// <summary>Returns the event with which a voter supports the leader of this ballot.</summary>
    public abstract Event SupportOf(Ballot ballot);

    /// <summary>Returns the message that shows a proposal to the witness. Null: the leader's own record shows it.</summary>
    public virtual Message? ProposalOf(Ballot ballot, ulong slot, Entry entry, ulong chosenThrough) => null;

    /// <summary>Returns the event with which a voter stores a proposed entry.</summary>
    public abstract Event RecordOf(Ballot ballot, ulong slot, Entry entry, ulong chosenThrough);

    /// <summary>The names of the messages that nodes send each other.</summary>
    public abstract IReadOnlyList<string> MessageNames { get; }

    /// <summary>The ballot of a message. Null: it has none, or belongs to another protocol.</summary>
    public abstract Ballot? BallotOf(Message message);

    /// <summary>The slot that a message is about. Null: it is about none or several, or belongs to another protocol.</summary>
    public abstract ulong? SlotOf(Message message);

    /// <summary>Adds an event of a journal to what people see of the disk.</summary>
    public virtual void Read(Event @event, DiskContents disk) { }
}
