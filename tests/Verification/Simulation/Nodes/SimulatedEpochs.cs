using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Timer = Paxos.Protocol.Timer;

namespace Paxos.Verification.Simulation;

/// <summary>Runs a node's <see cref="Epochs"/>, and passes votes and pages to its <see cref="SimulatedStore"/>.</summary>
internal sealed class SimulatedEpochs(SimulatedRole role, Configuration first, Action<Configuration> remember, LogSimulation world)
    : IRunning
{
    private const int MaxHeldVotes = 8;

    private readonly Epochs epochs = new(role.Member, first, RetryDelays.Default);
    private readonly VoteGate gate = role.Node.Gate;
    private readonly SimulatedDecisions decisions = role.Node.Decisions!;
    private readonly List<(NodeId From, OfInstance Vote)> held = [];
    private readonly List<CopiesArrived> taking = [];

    /// <summary>The epoch that is durably open and not sealed, or 0.</summary>
    public uint OpenEpoch { get; private set; }

    public bool IsOpenWithStore => OpenEpoch > 0 && epochs.HasStore;

    private SimulatedStore Store => decisions.Store;

    public void Start(Effects effects) => epochs.Start(effects);

    public void Move(Configuration next) => Act(effects => epochs.Move(next, effects));

    public void On(NodeId from, Message message, Now now, Effects effects)
    {
        if (message is OfInstance vote)
            Vote(from, vote);
        else
            epochs.On(from, message, effects);
        Seal();
    }

    public void OnTimer(Timer timer, Now now, Effects effects)
    {
        epochs.OnRetry(effects);
        taking.RemoveAll(page => !epochs.IsTaking(page));
        world.Marks.Hit(taking.Count > 0, StoreMarks.PageRepeated);
        taking.ForEach(Store.Take);
    }

    public void On(InstancesRead read) =>
        Act(effects => epochs.OnPage(read.Page, read.Next, read.IsLast, read.Items, effects, read.StoredThrough));

    public void On(RowsTaken taken) => Act(effects => epochs.OnTaken(taken.Page, effects));

    /// <summary>Judges the held requests again if the gate has opened.</summary>
    public void BeginToVote()
    {
        if (gate.VotingEpoch == 0)
            return;
        Store.CheckOpened(gate.VotingEpoch);
        var votes = held.ToList();
        held.Clear();
        world.Marks.Hit(votes.Count > 0, StoreMarks.VoteHeld);
        votes.ForEach(each => Vote(each.From, each.Vote));
    }

    public void Recover(Event @event)
    {
        epochs.Recover(@event);
        if (@event is EpochOpened { Configuration: var opened })
            remember(opened);
        if (@event is ImportEnded)
            decisions.Import.OnRecorded();
    }

    public void Told(Effect.Told told)
    {
        switch (told)
        {
            case EpochIsOpen m when m.Epoch == epochs.VotingEpoch:
                world.Marks.Hit(epochs.HasStore && gate.HasOldRecords, OldDataMarks.OpenedBeforeImport);
                OpenEpoch = m.Epoch;
                gate.Open(m.Epoch, epochs.HasStore);
                BeginToVote();
                break;
            // The other node asks again.
            case PageWanted when gate.HasOldRecords:
                world.Marks.Hit(OldDataMarks.PageWithheld);
                break;
            case PageWanted m:
                Store.Read(m);
                break;
            case CopiesArrived m:
                world.Marks.Hit(m.Items.Count > 0, DecisionMarks.Copied);
                world.Marks.Hit(!world.Invariants.InVoterEpoch(m.Epoch).HasStore, OldDataMarks.MovedWithoutStore);
                taking.Add(m);
                Store.Take(m);
                break;
        }
    }

    private void Vote(NodeId from, OfInstance vote)
    {
        // A message that asks for no vote passes.
        var verdict = VoteGate.EpochOf(vote.Message) is { } epoch ? gate.Judge(epoch, decisions.InForce.VoterEpoch) : VoteVerdict.Vote;
        if (verdict == VoteVerdict.Hold && held.Count < MaxHeldVotes)
            held.Add((from, vote));
        Store.Acceptor.Take(from, verdict == VoteVerdict.Vote ? vote : vote with { Message = new Learn() });
    }

    private void Act(Action<Effects> act)
    {
        role.Act(act);
        Seal();
    }

    private void Seal()
    {
        if (epochs.VotingEpoch > 0)
            return;
        OpenEpoch = 0;
        gate.Close();
    }
}
