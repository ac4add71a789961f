using Paxos.Actors.Roles;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.Offline;

/// <summary>The decisions in the journal of a node that is not running.</summary>
/// <remarks>
/// A value that the node has accepted counts as decided, even if the node has not heard so. If a majority has accepted it, clients may know
/// it. If not, any value may be decided, so this one does no harm. Without it, the new cluster could decide something else.
/// </remarks>
internal sealed class OfflineDecisions
{
    private readonly Dictionary<string, string> values = new(StringComparer.Ordinal);
    private readonly List<string> damages = [];

    /// <param name="ids">The actors that have records in the journal.</param>
    public OfflineDecisions(Identity owner, OfflineJournal journal, IReadOnlyDictionary<string, PersistenceId> ids)
    {
        var unread = ids.Where(id => id.Value is { Name.Length: > 0, Role: RoleNames.Acceptor or RoleNames.Learner })
            .Select(id => id.Key).ToHashSet(StringComparer.Ordinal);
        var names = unread.Select(id => ids[id].Name).Where(name => name[0] != '~').ToHashSet(StringComparer.Ordinal);
        // Long names are hashed in the ids, and only this actor knows them.
        unread.Add(Id(RoleNames.Names, ""));
        TryRead(RoleNames.Names, "", @event => names.Add(((InstanceNamed)@event).Name));
        foreach (var name in names)
        {
            var acceptor = new Acceptor();
            Value? learned = null;
            var isDamaged = !TryRead(RoleNames.Acceptor, name, acceptor.Recover);
            TryRead(RoleNames.Learner, name, @event => learned = (@event as ValueChosen)?.Value ?? learned);
            var copy = acceptor.Copy(name);
            // The records that cannot be read may replace the accepted value.
            if ((learned ?? copy?.Chosen ?? (isDamaged ? null : copy?.Accepted?.Value)) is not { } value)
                continue;
            values[name] = value.ToString();
            if (learned is null && copy is { Chosen: null })
                Open++;
        }
        // An acceptor may have made a promise without a value, before its name was written.
        foreach (var id in unread)
            journal.Read(id, @event => Unnamed += @event is ValueAccepted or ValueCopied or ValueChosen ? 1 : 0);

        bool TryRead(string role, string name, Action<Event> take)
        {
            var id = Id(role, name);
            if (!unread.Remove(id) || journal.Read(id, take) is not { } damage)
                return true;
            damages.Add($"{id}, {damage}");
            return false;
        }

        string Id(string role, string name) =>
            PersistenceId.Of(owner.Cluster, GroupId.Default.ToString(), owner.Member, role) is var id && name.Length > 0 ? PersistenceId.WithName(id, name) : id;
    }

    public IReadOnlyDictionary<string, string> Values => values;

    /// <summary>The number of values that the node has accepted without hearing that they are decided.</summary>
    public int Open { get; private set; }

    /// <summary>Above 0: there are decisions whose names are too long for the journal, and are not known elsewhere.</summary>
    public int Unnamed { get; private set; }

    /// <summary>What is wrong with the journal of the decisions.</summary>
    public IReadOnlyList<string> Damages => damages;
}
