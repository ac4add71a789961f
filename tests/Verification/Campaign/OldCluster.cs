using Paxos.Actors.Migrations;
using Paxos.Actors.Offline;
using Paxos.Actors.Roles;
using Paxos.Actors.Settings;
using Paxos.Actors.Storage;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;
using Paxos.Protocol.Registers;
using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Runtime;

namespace Paxos.Verification.Campaign;

/// <summary>
/// Fills the empty disks of machines with a cluster as the first releases left it. Its log has rules 0, and each decision has a journal.
/// </summary>
/// <param name="groups">The groups of the registers.</param>
internal sealed class OldCluster(string protocol, KeyLayout groups)
{
    private const string Name = "paxos";

    private readonly ILogProtocol log =
        protocol == ProtocolNames.Raft ? new Protocol.Raft.RaftProtocol() : new Protocol.MultiPaxos.MultiPaxosProtocol();
    private readonly List<(string Node, string Name, Event Event)> votes = [];

    /// <summary>The nodes without a vote.</summary>
    public IReadOnlyList<string> Learners { get; init; } = [];

    /// <summary>The log of the first group writes these registers, which must belong to that group.</summary>
    public Dictionary<string, Value> Registers { get; } = [];

    /// <summary>Returns a configuration that the log has chosen, but to which no decision has moved. Null: there is none.</summary>
    public Func<Configuration, Configuration>? Change { get; init; }

    /// <summary>Lets the acceptors of these nodes promise and accept a value.</summary>
    public void Accept(string name, string value, ulong round, IEnumerable<string> nodes)
    {
        var ballot = new Ballot(round, new NodeId("a"));
        Add(name, nodes, new Promised(ballot));
        Add(name, nodes, new ValueAccepted(ballot, Value.FromUtf8(value)));
    }

    /// <summary>Lets the acceptors of these nodes learn that the value is chosen.</summary>
    public void Learn(string name, string value, IEnumerable<string> nodes) => Add(name, nodes, new ValueChosen(Value.FromUtf8(value)));

    public void WriteTo(VirtualCluster cluster)
    {
        var protocols = new Dictionary<string, string> { [GroupId.Default.ToString()] = protocol };
        var nodes = cluster.Machines.Values.Where(machine => machine.Disk is not null).Select(machine =>
        {
            var platform = cluster.CommandOn(machine);
            using var data = DataDirectory.Open(
                machine.Disk!.DataDirectory, Name, new(machine.Name), bootstrap: true, sync: null, groups, protocols, platform: platform);
            data.MarkFormed();
            return (machine.Disk, Platform: platform, data.Identity, data.JournalFile);
        }).ToList();
        var members = nodes.Select(node => node.Identity.Member).ToLookup(member => Learners.Contains(member.Id.ToString()));
        var genesis = new Configuration(Configuration.FirstEpoch, members[false], members[true]);
        foreach (var (disk, platform, identity, file) in nodes)
        {
            using (var journal = new NewJournal(file, platform))
                Write(journal, identity, genesis);
            disk.SyncAll();
        }
    }

    private void Add(string name, IEnumerable<string> nodes, Event @event) => votes.AddRange(nodes.Select(node => (node, name, @event)));

    private void Write(NewJournal journal, Identity self, Configuration genesis)
    {
        journal.Write(
            PersistenceId.Of(Name, "_", self.Member, RoleNames.Formation), [new Born(self), new GenesisAgreed(genesis), new Opened()]);
        journal.Write(IdOf(RoleNames.OfLog(log.Storing)), log.Begin(slot: 0, Ballot.None, genesis, Entries(genesis)));
        var byName = votes.Where(vote => vote.Node == self.Node.ToString()).ToLookup(vote => vote.Name, vote => vote.Event);
        journal.Write(IdOf(OldIds.NamesRole), byName.Select(events => new InstanceNamed(events.Key)));
        foreach (var events in byName)
            journal.Write(OldIds.WithName(IdOf(RoleNames.Acceptor), events.Key), events);

        string IdOf(string role) => PersistenceId.Of(Name, GroupId.Default.ToString(), self.Member, role);
    }

    private IEnumerable<StoredEntry> Entries(Configuration genesis)
    {
        var ballot = new Ballot(1, genesis.Voters[0].Id);
        var puts = Registers.Select(put => new Command.Keyed(put.Key, new RegisterCommand.Put(put.Key, put.Value).Encode()).Encode());
        var batch = new Batch(ballot, TimeMs: 1, WallMs: 1, new([.. puts]));
        yield return new StoredEntry(1, ballot, new Entry(EntryKind.Batch, batch.Encode()));
        if (Change is not null)
            yield return new StoredEntry(2, ballot, Entry.Of(Change(genesis)));
    }
}
