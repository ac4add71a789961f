using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.MultiPaxos;

namespace Paxos.Scenarios.Invariants;

/// <inheritdoc/>
internal sealed class TestedMultiPaxos : TestedProtocol
{
    public override string Name => "paxos";

    public override ILogProtocol Protocol { get; } = new MultiPaxosProtocol();

    public override ILogProtocol Bounded { get; } = new MultiPaxosProtocol(roundsBlock: 3);

    public override IWitness CreateWitness(LogInvariants invariants, Marks marks) => new MultiPaxosWitness(invariants, marks);

    public override CheckedProtocol Check { get; } = new CheckedMultiPaxos();

    public override IReadOnlyList<string> RareEvents => MultiPaxosWitness.RareEvents;

    public override Event SupportOf(Ballot ballot) => new Promised(ballot);

    public override Message ProposalOf(Ballot ballot, ulong slot, Entry entry, ulong chosenThrough) =>
        new Accept(ballot, slot, entry, First: 1, chosenThrough);

    public override Event RecordOf(Ballot ballot, ulong slot, Entry entry, ulong chosenThrough) =>
        new EntryAccepted(ballot, slot, entry, chosenThrough);

    public override IReadOnlyList<string> MessageNames { get; } =
    [
        nameof(Prepare), nameof(Promise), nameof(Accept), nameof(Accepted), nameof(Nack), nameof(Chosen), nameof(Learned),
        nameof(Confirm), nameof(Confirmed), nameof(TakeOver),
    ];

    public override Ballot? BallotOf(Message message) => message switch
    {
        Prepare m => m.Ballot,
        Promise m => m.Ballot,
        Accept m => m.Ballot,
        Accepted m => m.Ballot,
        Nack m => m.Ballot,
        Chosen m => m.Ballot,
        Confirm m => m.Ballot,
        Confirmed m => m.Ballot,
        _ => null,
    };

    public override ulong? SlotOf(Message message) => message switch
    {
        Accept m => m.Slot,
        Accepted m => m.Slot,
        _ => null,
    };

    public override void Read(Event @event, DiskContents disk)
    {
        switch (@event)
        {
            case Promised e:
                disk.Set("promised", null, $"{e.Ballot}");
                break;
            case EntryAccepted e:
                disk.Set("promised", null, $"{e.Ballot}");
                disk.Put(e.Slot, e.Entry, $"{e.Ballot}");
                break;
            case EntryLearned e:
                disk.Put(e.Slot, e.Entry, null);
                break;
            case LogTrimmed e:
                disk.TrimThrough(e.Through);
                break;
        }
    }
}
