using System.Collections.Immutable;
using Paxos.Protocol.Log;

namespace Paxos.Protocol.Raft;

/// <summary>Raft. Each node has a server and a learner. The server stores the log, votes and leads.</summary>
/// <param name="hasPreVotes">False: servers ask for votes at once, as in the paper. Only scenarios do this.</param>
internal sealed class RaftProtocol(bool hasPreVotes = true) : ILogProtocol
{
    private static readonly ImmutableArray<Role> All = [Role.Learner, Role.Server];

    public ImmutableArray<Role> Roles(bool votes) => All;

    public Role Leading => Role.Server;

    public Role Storing => Role.Server;

    public IJournaledRole Create(Role role, NodeId self, Configuration first, LogOptions options) => new Server(self, first, options, hasPreVotes);

    public Learner CreateLearner(NodeId self, Configuration first, ILogConsumer consumer, LogOptions options, bool votes) =>
        new(self, first, consumer, options);

    public Role? ReceiverOf(Message message, bool isOwn, bool votes) => message switch
    {
        Entries => isOwn ? Role.Learner : Role.Server,
        _ when SharedMessages.IsForLearner(message) => Role.Learner,
        _ when SharedMessages.IsForClients(message) => null,
        _ => Role.Server,
    };

    public bool IsVote(Message message) =>
        message is PreVoted or Voted or Appended or HeartbeatAnswer or ConfirmRead { IsVouched: true };

    public bool StartsElection(Message message) => message is TimeoutNow;

    public (ulong Slot, Entry Entry)? ProposalIn(Message message) =>
        message is AppendEntries { Entries: { Count: > 0 } entries } append ? (append.Last, entries[^1].Entry) : null;

    public ulong? HeldThrough(Message message) => message is Appended { IsMatch: true } appended ? appended.Slot : null;

    public ulong? ChosenIn(Message message) => message switch
    {
        AppendEntries m => m.Committed,
        InstallSnapshot m => m.Through,
        Entries m => m.Last,
        _ => null,
    };

    public ulong? SlotOf(Event @event) => @event is EntryWritten written ? written.Slot : null;

    public long EntryBytesIn(Message message)
    {
        var bytes = 0L;
        foreach (var written in message is AppendEntries append ? append.Entries.AsSpan() : [])
            bytes += written.Entry.Size;
        return bytes;
    }

    public int EntryBytesOf(Event @event) => @event is EntryWritten written ? written.Entry.Size : 0;

    public ulong? TrimmedThrough(Event @event) => @event is RaftTrimmed trimmed ? trimmed.Through : null;

    public IEnumerable<Event> Begin(ulong slot, Ballot at, Configuration first, IEnumerable<StoredEntry> entries)
    {
        var term = at.Round;
        yield return new RaftTrimmed(slot, term, term, Vote: default, Last: slot, first, ConfigurationSlot: 0, Committed: slot);
        foreach (var entry in entries)
        {
            if (entry.Ballot.Round > term)
                yield return new TermBegan(term = entry.Ballot.Round, Vote: default);
            yield return new EntryWritten(entry.Slot, term, entry.Entry);
        }
    }
}
