using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.SingleDecree;

/// <summary>Gives the learner the values that this node has heard of or has fetched, as far as the disk has room for them.</summary>
internal sealed class StoreIntake(
    GroupContext group,
    DataDirectory directory,
    StoreLearner learner,
    ChosenStore store,
    KnownValues known,
    CopyLimit limit)
{
    private bool IsJoining => group.Configuration.Joining.Contains(group.Node.Self.Id);

    /// <summary>Stores all values that wait in <see cref="KnownValues"/>, in one commit.</summary>
    public void CommitChosenValues(Effects effects)
    {
        var rows = known.Waiting();
        if (rows.Count == 0 || store.Damage is not null)
            return;
        if (limit.HasRoom && (!IsJoining || learner.WantsValues(group.Configuration)))
        {
            learner.Learn(rows, effects);
            limit.Count(rows.Sum(row => row.Bytes));
        }
        else if (rows.IntersectBy(store.Holes, row => row.Name).ToList() is [_, ..] repairs)
        {
            // A repair needs no room.
            learner.Learn(repairs, effects);
        }
        known.Remove(rows);
    }

    /// <summary>Stores values from this node's own records. Returns false if they must be offered again.</summary>
    public bool TryImport(TakeInstances chosen, Effects effects)
    {
        List<ChosenRow> rows = [.. chosen.Items.Select(copy => new ChosenRow(copy.Name, copy.Chosen!.Value))];
        if (store.Damage is not null || !limit.Admits(missingBytes: (rows.Count + chosen.Later) * rows.Average(row => row.Bytes)))
            return false;
        learner.Learn(rows, effects);
        limit.Count(rows.Sum(row => row.Bytes));
        return true;
    }

    /// <summary>Asks a voter for rows if its heartbeat has announced some that this store lacks.</summary>
    public void FetchMissing(Cursor announced, Effects effects)
    {
        if (!group.Configuration.Voters.Contains(announced.Source))
            return;
        learner.Hear(announced.Source, announced.Position, effects);
        directory.PeerStores.Save();
    }

    public void TakePage(NodeId from, Rows page, Effects effects)
    {
        if (store.Damage is not null)
            return;
        // A full node still takes the retired ranges, because they free space.
        if (!limit.AdmitsPage(page, store.State.Count))
        {
            learner.TakeRanges(page, effects);
            return;
        }
        learner.On(from, page, effects, group.Node.Now);
        limit.Count(effects.OfType<RowsMarked>().SelectMany(marked => marked.Items).Sum(row => row.Bytes));
    }
}
