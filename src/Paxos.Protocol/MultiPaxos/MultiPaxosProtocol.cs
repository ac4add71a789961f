using System.Collections.Immutable;
using Paxos.Protocol.Log;

namespace Paxos.Protocol.MultiPaxos;

/// <summary>
/// Multi-Paxos. Each voter has an acceptor, and every node has a learner and a proposer. Without a vote, the proposer only knows who leads.
/// </summary>
/// <param name="roundsBlock">How many ballots one write reserves. 1 or more.</param>
internal sealed class MultiPaxosProtocol(int roundsBlock = 1) : ILogProtocol
{
    private static readonly ImmutableArray<Role> OfVoter = [Role.Acceptor, Role.Learner, Role.Proposer];
    private static readonly ImmutableArray<Role> OfOthers = [Role.Learner, Role.Proposer];

    public ImmutableArray<Role> Roles(bool votes) => votes ? OfVoter : OfOthers;

    public Role Leading => Role.Proposer;

    public Role Storing => Role.Acceptor;

    public IJournaledRole Create(Role role, NodeId self, Configuration first, LogOptions options) => role switch
    {
        Role.Acceptor => new Acceptor(self, options),
        Role.Proposer => new Proposer(self, first, new Rounds(roundsBlock), options),
        _ => throw new ArgumentOutOfRangeException(nameof(role), role, "CreateLearner creates the learner."),
    };

    public Learner CreateLearner(NodeId self, Configuration first, ILogConsumer consumer, LogOptions options, bool votes) => votes
        ? new Learner(self, first, consumer, options)
        : new RemoteLearner(self, first, consumer, options);

    public Role? ReceiverOf(Message message, bool isOwn, bool votes) => message switch
    {
        Prepare or Accept or Confirm or Vouch or Fetch or Trim or Observe => Role.Acceptor,
        // The acceptor says what it lacks, and only then does the learner ask other nodes.
        Chosen => votes ? Role.Acceptor : Role.Learner,
        Entries => votes && !isOwn ? Role.Acceptor : Role.Learner,
        _ when SharedMessages.IsForLearner(message) => Role.Learner,
        _ when SharedMessages.IsForClients(message) => null,
        _ => Role.Proposer,
    };

    public bool IsVote(Message message) => message is Promise or Accepted or Confirmed or Learned or ConfirmRead { IsVouched: true };

    public bool StartsElection(Message message) => message is TakeOver;

    public (ulong Slot, Entry Entry)? ProposalIn(Message message) => message is Accept accept ? (accept.Slot, accept.Entry) : null;

    public ulong? HeldThrough(Message message) => message is Learned learned ? learned.Through : null;

    public ulong? ChosenIn(Message message) => message switch
    {
        Accept m => m.ChosenThrough,
        Chosen m => m.Through,
        Entries m => m.Last,
        _ => null,
    };

    public ulong? SlotOf(Event @event) => @event switch
    {
        EntryAccepted e => e.Slot,
        EntryLearned e => e.Slot,
        _ => null,
    };

    public long EntryBytesIn(Message message) => message switch
    {
        Accept m => m.Entry.Size,
        Entries m => m.Items.Sum(entry => (long)entry.Size),
        _ => 0,
    };

    public int EntryBytesOf(Event @event) => @event switch
    {
        EntryAccepted e => e.Entry.Size,
        EntryLearned e => e.Entry.Size,
        _ => 0,
    };

    public ulong? TrimmedThrough(Event @event) => @event is LogTrimmed trimmed ? trimmed.Through : null;

    public IEnumerable<Event> Begin(ulong slot, Ballot at, Configuration first, IEnumerable<StoredEntry> entries)
    {
        yield return new LogTrimmed(slot, Ballot.None, slot);
        // The event also promises the ballot, so the new cluster uses higher ones.
        foreach (var entry in entries)
            yield return new EntryAccepted(entry.Ballot, entry.Slot, entry.Entry, ChosenThrough: entry.Slot);
    }
}
