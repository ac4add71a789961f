using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Verification.Simulation;

/// <summary>The store and the open instances have everything that the old records hold.</summary>
internal sealed record ImportEnded : Event;

/// <summary>Imports a node's old records of decisions in each process, until the journal says that the import has ended.</summary>
internal sealed class SimulatedImport(SimulatedNode node, IReadOnlyList<InstanceCopy> records, LogSimulation world)
{
    // Long enough for the other voters to open the first epoch with a store.
    private const int MaxDelayUs = 2_500_000;

    private long dueUs;
    private bool isRecorded;

    /// <summary>True if this process has imported the records, or need not.</summary>
    public bool HasEnded { get; private set; }

    private SimulatedDecisions Decisions => node.Decisions!;

    public void Begin(Configuration first)
    {
        if (first.HasStore)
        {
            OnRecorded();
            return;
        }
        world.Marks.Hit(HasEnded && !isRecorded, OldDataMarks.ImportRepeated);
        (HasEnded, isRecorded) = (false, false);
        dueUs = world.Schedule.NowUs + (world.Random.Next(3) == 0 ? world.Random.Next(MaxDelayUs) : 0);
    }

    public void OnRecorded()
    {
        (HasEnded, isRecorded) = (true, true);
        node.Gate.OnImported();
    }

    public void OnRound()
    {
        // Each round begins the import again, because a role may have crashed in the middle.
        if (!HasEnded && (world.IsCalm || world.Schedule.NowUs >= dueUs))
            Decisions.Store.Import(records, End);
        if (!HasEnded || isRecorded || Decisions.Epochs is not { } epochs)
            return;
        isRecorded = epochs.IsOpenWithStore || (Decisions.InForce.HasStore && !Decisions.InForce.Voters.Contains(node.Self));
        if (isRecorded)
            Decisions.Acceptors.Act(effects => effects.Persist(new ImportEnded()));
    }

    private void End()
    {
        if (HasEnded)
            return;
        world.Trace($"{node.Id} has imported {records.Count} decisions");
        world.Marks.Hit(records.Any(record => record.Chosen is null), OldDataMarks.ImportedAccepted);
        world.Marks.Hit(records.Any(record => record.Chosen is not null), OldDataMarks.ImportedChosen);
        HasEnded = true;
        node.Gate.OnImported();
        Decisions.Epochs?.BeginToVote();
    }
}
