using System.Collections.Immutable;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Verification.Tests.FixedLeader;

/// <summary>
/// The smallest log protocol, as an example of how to add one. The first voter leads forever, and a quorum must store each entry. The
/// members cannot change, and while the leader is down, the log stands still.
/// </summary>
internal class FixedLeaderProtocol : ILogProtocol
{
    public ImmutableArray<Role> Roles(bool votes) => [Role.Learner, Role.Proposer];

    public Role Leading => Role.Proposer;

    public Role Storing => Role.Proposer;

    public IJournaledRole Create(Role role, NodeId self, Configuration first, LogOptions options) => new Keeper(self, first, options);

    public Learner CreateLearner(NodeId self, Configuration first, ILogConsumer consumer, LogOptions options, bool votes) =>
        new(self, first, consumer, options);

    public Role? ReceiverOf(Message message, bool isOwn, bool votes) => message switch
    {
        Entries => isOwn ? Role.Learner : Role.Proposer,
        _ when SharedMessages.IsForLearner(message) => Role.Learner,
        _ when SharedMessages.IsForClients(message) => null,
        _ => Role.Proposer,
    };

    public bool IsVote(Message message) => message is Stored;

    public bool StartsElection(Message message) => false;

    public (ulong Slot, Entry Entry)? ProposalIn(Message message) => message is Store store ? (store.Slot, store.Entry) : null;

    public ulong? HeldThrough(Message message) => null;

    public ulong? ChosenIn(Message message) => (message as Store)?.ChosenThrough ?? (message as Final)?.Through;

    public ulong? SlotOf(Event @event) => @event is EntryStored stored ? stored.Slot : null;

    public ulong? TrimmedThrough(Event @event) => @event is StoreTrimmed trimmed ? trimmed.Through : null;

    public IEnumerable<Event> Begin(ulong slot, Ballot at, Configuration first, IEnumerable<StoredEntry> entries) =>
        [new StoreTrimmed(slot), .. entries.Select(entry => new EntryStored(entry.Slot, entry.Entry, entry.Slot))];
}
