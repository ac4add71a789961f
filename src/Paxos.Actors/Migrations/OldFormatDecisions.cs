using Paxos.Actors.Roles;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Membership;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.Migrations;

/// <summary>Reads the decisions that have a journal for each name, from a node that is not running.</summary>
internal sealed class OldFormatDecisions
{
    private readonly List<(string Id, string Damage)> damages = [];

    /// <param name="read">Passes on the events of a persistence id. Returns what is damaged, or null.</param>
    /// <param name="ids">The actors that have records in the journal.</param>
    /// <param name="found">Gets each instance with a value.</param>
    public OldFormatDecisions(
        Identity owner,
        Func<string, Action<Event>, string?> read,
        IReadOnlyDictionary<string, PersistenceId> ids,
        Action<InstanceCopy> found)
    {
        var unread = ids.Where(id => id.Value is { Name.Length: > 0, Role: RoleNames.Acceptor or RoleNames.Learner })
            .Select(id => id.Key).ToHashSet(StringComparer.Ordinal);
        var names = unread.Select(id => ids[id].Name).Where(name => name[0] != '~').ToHashSet(StringComparer.Ordinal);
        // Long names are hashed in the ids, and only this actor knows them.
        unread.Add(Id(OldIds.NamesRole, ""));
        TryRead(OldIds.NamesRole, "", @event => names.Add(((InstanceNamed)@event).Name));
        foreach (var name in names)
        {
            var acceptor = new Acceptor();
            Value? learned = null;
            var isDamaged = !TryRead(RoleNames.Acceptor, name, acceptor.Recover);
            TryRead(RoleNames.Learner, name, @event => learned = (@event as ValueChosen)?.Value ?? learned);
            var copy = acceptor.Copy(name);
            if ((learned ?? copy?.Chosen) is { } value)
                found(new InstanceCopy(name, null, value));
            // The records that cannot be read may replace the accepted value.
            else if (copy is not null && !isDamaged)
                found(copy);
        }
        // An acceptor may have made a promise without a value, before its name was written.
        foreach (var id in unread)
            read(id, @event => Unnamed += @event is ValueAccepted or ValueCopied or ValueChosen ? 1 : 0);

        bool TryRead(string role, string name, Action<Event> take)
        {
            var id = Id(role, name);
            if (!unread.Remove(id) || read(id, take) is not { } damage)
                return true;
            damages.Add((id, damage));
            return false;
        }

        string Id(string role, string name) =>
            PersistenceId.Of(owner.Cluster, GroupId.Default.ToString(), owner.Member, role) is var id && name.Length > 0
                ? OldIds.WithName(id, name)
                : id;
    }

    /// <summary>Above 0: there are decisions whose names are too long for the journal, and are not known elsewhere.</summary>
    public int Unnamed { get; private set; }

    /// <summary>What is wrong with the journal of the decisions.</summary>
    public IReadOnlyList<(string Id, string Damage)> Damages => damages;
}
