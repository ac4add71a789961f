using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Raft;

namespace Paxos.Scenarios.Invariants;

/// <inheritdoc/>
internal sealed class TestedRaft : TestedProtocol
{
    public override string Name => "raft";

    public override ILogProtocol Protocol { get; } = new RaftProtocol();

    public override ILogProtocol WithoutPreVotes { get; } = new RaftProtocol(hasPreVotes: false);

    public override bool HasTerms => true;

    public override bool HasFlexibleQuorums => false;

    public override bool ChecksVotes => true;

    public override IWitness CreateWitness(LogInvariants invariants, Marks marks) => new RaftWitness(invariants, marks);

    public override CheckedProtocol Check { get; } = new CheckedRaft();

    public override IReadOnlyList<string> RareEvents => RaftWitness.RareEvents;

    public override bool HasLateEntries => false;

    public override bool UsesProposedMembers => true;

    public override Event SupportOf(Ballot ballot) => new TermBegan(ballot.Round, ballot.Node);

    public override Event RecordOf(Ballot ballot, ulong slot, Entry entry, ulong chosenThrough) =>
        new EntryWritten(slot, ballot.Round, entry);

    public override IReadOnlyList<string> MessageNames { get; } =
    [
        nameof(PreVote), nameof(PreVoted), nameof(RequestVote), nameof(Voted), nameof(AppendEntries), nameof(Appended),
        nameof(InstallSnapshot), nameof(Heartbeat), nameof(HeartbeatAnswer), nameof(TimeoutNow), nameof(LeaderWanted),
    ];

    // Inside a term, there is nothing to compare.
    public override Ballot? BallotOf(Message message) => null;

    public override ulong? SlotOf(Message message) => message switch
    {
        AppendEntries { Entries.Count: 1 } m => m.Last,
        Appended m => m.Slot,
        _ => null,
    };

    public override void Read(Event @event, DiskContents disk)
    {
        switch (@event)
        {
            case TermBegan e:
                Begin(e.Term, e.Vote, disk);
                break;
            case EntryWritten e:
                disk.CutFrom(e.Slot);
                disk.Put(e.Slot, e.Entry, $"{e.Term}");
                break;
            case RaftTrimmed e:
                Begin(e.Term, e.Vote, disk);
                disk.CutFrom(e.Last + 1);
                disk.TrimThrough(e.Through);
                break;
        }
    }

    private static void Begin(ulong term, NodeId vote, DiskContents disk)
    {
        disk.Set("term", null, $"{term}");
        if (vote == default)
            disk.Clear("voted for");
        else
            disk.Set("voted for", $"{vote}");
    }
}
