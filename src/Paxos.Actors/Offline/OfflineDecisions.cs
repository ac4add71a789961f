using Paxos.Actors.Migrations;
using Paxos.Actors.Roles;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Membership;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.Offline;

/// <summary>The decisions of a node that is not running: its store, its open instances, and its records of the old format.</summary>
/// <remarks>
/// A value that the node has only accepted may be chosen, and the last acknowledged decisions are such values. But the other voters may
/// have chosen another one. Nothing on this disk tells the two cases apart.
/// </remarks>
internal sealed class OfflineDecisions
{
    private readonly Dictionary<string, Acceptor> unstored = new(StringComparer.Ordinal);
    private readonly List<(string Id, string Damage)> damages = [];

    /// <param name="ofRoles">The journal of the acceptor and the learner, which is that of the logs.</param>
    /// <param name="ids">The actors that have records.</param>
    public OfflineDecisions(
        Identity owner,
        OfflineJournal? journal,
        OfflineJournal? ofRoles,
        IReadOnlyDictionary<string, PersistenceId> ids,
        string storeFile,
        string scratch)
    {
        var (marked, isImported) = (0UL, false);
        Read(ofRoles, RoleNames.Learner, @event => marked = ((StoreMarked)@event).Through);
        Read(ofRoles, RoleNames.Acceptor, @event => Recover((AcceptorBatch)@event));
        Read(journal, RoleNames.Import, _ => isImported = true);
        var isWhole = damages.Count == 0 && (!File.Exists(storeFile) || ofRoles is { MayLackLastRecords: false });
        Store = new OfflineStore(storeFile, scratch, owner.Incarnation, marked);
        Count = Store.Rows().Count();
        // After the import, the old records matter only as a spare copy.
        if (journal is not null && (!isImported || Store.Loss is not null))
        {
            var old = new OldFormatDecisions(owner, journal.Read, ids, copy => Of(copy.Name).Take(copy, uint.MaxValue, new Effects()));
            damages.AddRange(old.Damages);
            Unnamed = old.Unnamed;
        }

        foreach (var row in Store.Rows())
            unstored.Remove(row.Name);
        foreach (var name in unstored.Keys.Where(Store.Retired.Covers).ToList())
            unstored.Remove(name);
        var lost = Store.NamesOfHoles().ToHashSet(StringComparer.Ordinal);
        // A record or a row that is lost may have replaced an accepted value.
        foreach (var (name, acceptor) in unstored)
        {
            if (acceptor.Held is not null && (acceptor.IsChosen || (isWhole && Store.Loss is null)))
                continue;
            unstored.Remove(name);
            if (acceptor.Held is not null)
                lost.Add(name);
        }
        Count += unstored.Count;
        Open = [.. unstored.Where(each => !each.Value.IsChosen).Select(each => each.Key).Order(StringComparer.Ordinal)];
        Lost = [.. lost.Except(unstored.Keys).Order(StringComparer.Ordinal)];

        void Read(OfflineJournal? from, string role, Action<Event> take)
        {
            var id = PersistenceId.Of(owner.Cluster, GroupId.Default.ToString(), owner.Member, role);
            if (from?.Read(id, take) is { } damage)
                damages.Add((id, damage));
        }
    }

    public OfflineStore Store { get; }

    public int Count { get; }

    /// <summary>The names for which the node has accepted a value without hearing that it is decided, sorted.</summary>
    public IReadOnlyList<string> Open { get; }

    /// <summary>The names that are decided, or may be, but whose values are lost, sorted.</summary>
    public IReadOnlyList<string> Lost { get; }

    /// <inheritdoc cref="OldFormatDecisions.Unnamed"/>
    public int Unnamed { get; }

    /// <summary>What is wrong with the journal of the decisions.</summary>
    public IReadOnlyList<(string Id, string Damage)> Damages => damages;

    /// <summary>Returns all decisions. The scratch directory must still exist.</summary>
    /// <param name="withOpen">False: the <see cref="Open"/> names are left out.</param>
    public IEnumerable<(string Name, string Value)> Read(bool withOpen = true) => Store.Rows()
        .Select(row => (row.Name, row.Value.ToString()))
        .Concat(unstored.Where(each => withOpen || each.Value.IsChosen).Select(each => (each.Key, each.Value.Held!.Value.ToString())));

    private Acceptor Of(string name) => unstored.TryGetValue(name, out var acceptor) ? acceptor : unstored[name] = new Acceptor();

    private void Recover(AcceptorBatch batch)
    {
        foreach (var (name, change) in batch.Events.OfType<InstanceChanged>())
            Of(name).Recover(change);
    }
}
