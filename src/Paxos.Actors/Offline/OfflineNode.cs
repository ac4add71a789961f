using Paxos.Actors.Exceptions;
using Paxos.Actors.Roles;
using Paxos.Actors.Settings;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.Membership;
using Paxos.Protocol.Registers;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.Offline;

/// <summary>
/// Reads the whole data directory of a node that is not running, with its problems. No file in the directory changes, and no node can
/// use it until <see cref="Dispose"/>.
/// </summary>
internal sealed class OfflineNode : IDisposable
{
    private readonly string directory;
    private readonly string scratch;
    private readonly Findings findings = new();
    private DirectoryLock? held;
    private Configuration? known;
    private Configuration? opened;

    private OfflineNode(string directory, string scratch) => (this.directory, this.scratch) = (directory, scratch);

    private bool UsesStops { get; init; }

    public Identity Identity { get; private set; } = null!;

    /// <summary>False: the node has never taken part in a cluster.</summary>
    public bool IsFormed { get; private set; }

    /// <summary>The format of the directory, as its identity file states it.</summary>
    public int Format { get; private set; } = 1;

    /// <summary>False: the logs are in the SQLite file.</summary>
    public bool HasSegments { get; private set; }

    public long JournalBytes { get; private set; }

    public long Records { get; private set; }

    public KeyLayout RegisterGroups { get; private set; } = 1;

    /// <summary>The registers' protocol, one of <see cref="ProtocolNames"/>. It is known even if their logs are lost.</summary>
    public string ProtocolName { get; private set; } = ProtocolNames.Paxos;

    /// <summary>The group in which the members change comes first.</summary>
    public IReadOnlyList<OfflineLog> Logs { get; private set; } = [];

    /// <summary>Null: there is neither a journal nor a store.</summary>
    public OfflineDecisions? Decisions { get; private set; }

    public IReadOnlyList<Problem> Problems => findings.All;

    public OfflineShapes Shapes { get; private set; } = null!;

    /// <summary>The newest configuration that the node knows, or null.</summary>
    public Configuration? Members => Logs.Select(log => log.Newest).Append(known).MaxBy(configuration => configuration?.Epoch ?? 0);

    /// <summary>The newest succession that the node knows. Its snapshots may know it although its journal is lost.</summary>
    public Succession Succession => Logs.Select(log => log.Snapshot?.State!.Succession ?? default).Append(Members?.Succession ?? default).MaxBy(each => each.Floor);

    /// <summary>False: the node has not taken over all earlier decisions, because it has no vote, or has got it only recently.</summary>
    public bool HasAllDecisions => Members is { } members && members.Voters.Contains(Identity.Member) && opened?.VoterEpoch == members.VoterEpoch;

    /// <summary>The decisions that the other voters may have given another value. A sole voter is a quorum, so it has none.</summary>
    public IReadOnlyList<string> UnsureDecisions => HasAllDecisions && Members!.Voters.Length == 1 ? [] : Decisions?.Open ?? [];

    /// <summary>True if the node keeps its journal in a database, which is not checked.</summary>
    public bool IsJournalElsewhere { get; private set; }

    /// <summary>The name of the database from which the journal was read, or null.</summary>
    public string? Database { get; private set; }

    private string StoreFile => Path.Combine(directory, DataDirectory.StoreName);

    /// <param name="scratch">An empty directory for a copy of the journal.</param>
    /// <param name="database">The journal in the node's settings. It is read unless the node has used its file last.</param>
    /// <param name="usesStops">True: a log begins at the intact snapshot of an orderly stop, if that is the newest.</param>
    /// <exception cref="PaxosConfigurationException">
    /// The directory is in use, does not belong to a node, or belongs to a node of a newer version.
    /// </exception>
    public static OfflineNode Open(string directory, string scratch, JournalDatabase? database = null, bool usesStops = false)
    {
        var node = new OfflineNode(Path.GetFullPath(directory), scratch) { UsesStops = usesStops };
        try
        {
            node.Read(database);
            node.ReadShapes();
            return node;
        }
        catch
        {
            node.Dispose();
            throw;
        }
    }

    public void Dispose() => held?.Dispose();

    private void Read(JournalDatabase? database)
    {
        NewDirectory.RefuseUnfinished(directory);
        var identityFile = Path.Combine(directory, DataDirectory.IdentityName);
        if (!File.Exists(identityFile) && !File.Exists(Path.Combine(directory, DataDirectory.JournalName)))
            throw new PaxosConfigurationException($"The directory {directory} is not the data directory of a node: it has neither an identity nor a journal.");
        held = DirectoryLock.Hold(directory);
        foreach (var part in LinkedPart.In(directory))
        {
            if (held.HoldLinked(part) is { } conflict)
                findings.Add(conflict, part.WayOut);
        }
        using var journals = new OfflineJournals(directory, scratch, findings);
        journals.Open(database);
        (HasSegments, JournalBytes) = (journals.Segments is not null, journals.Bytes);
        (Database, IsJournalElsewhere) = (journals.Database, journals.IsElsewhere);
        ReadIdentity(identityFile, journals.Ids);
        journals.FindLosses(Identity);
        if (OldCopyMark.In(directory) is { } refusal)
        {
            findings.Add(
                refusal, "Start the node with its newest data, or replace it. For 'paxos recover', prefer the directory of another node.");
        }
        ReadMembers(journals.Main);
        ReadSettings(journals.Ids.Values);
        ReadLogs(journals.Segments ?? journals.Main, journals.Ids.Values);
        journals.CheckSegments(Identity);
        ReadDecisions(journals.Main, journals.Segments, journals.Ids);
        journals.CheckMain(Identity);
        Records = (journals.Segments?.Records ?? 0) + (journals.Main?.Records ?? 0);
    }

    private void ReadShapes()
    {
        Shapes = OfflineShapes.Read(directory, Logs, areWhole: findings.NothingIsLost);
        if (Shapes.Damage is { } damage)
            findings.Add(damage, "Start the node with the release of the app that it ran last. It then writes the file again.");
    }

    private void ReadDecisions(OfflineJournal? journal, OfflineJournal? segments, Dictionary<string, PersistenceId> ids)
    {
        if (journal is null && !File.Exists(StoreFile))
            return;
        try
        {
            Decisions = new OfflineDecisions(Identity, journal, segments ?? journal, ids, StoreFile, scratch);
        }
        catch (IOException e) when (StorageFault.IsDiskFull(e))
        {
            throw new IOException(
                $"The header of {StoreFile} is damaged, so the file has to be read from a temporary copy, "
                + $"but there is no space for it in {scratch}.", e);
        }
        foreach (var (id, damage) in Decisions.Damages)
        {
            var isInSegments = segments is not null && PersistenceId.Parse(id) is { SharesJournalOfLogs: true };
            var file = Path.Combine(directory, isInSegments ? DataDirectory.Segments : DataDirectory.JournalName);
            findings.Add($"The journal {file} is damaged: {id}, {damage}", StorageFault.WayBack("the journal"), "at least one decision");
        }
        findings.Check(Decisions.Store, StoreFile);
    }

    private void ReadIdentity(string file, Dictionary<string, PersistenceId> ids)
    {
        var bytes = File.Exists(file) ? File.ReadAllBytes(file) : [];
        if (IdentityFile.IsNewer(bytes))
            throw new PaxosConfigurationException($"A newer version of paxos has made the data directory {directory}. Use that version, or a newer one.");
        Format = IdentityFile.HasStore(bytes) ? 2 : 1;
        if (IdentityFile.Decode(bytes) is var (identity, isFormed))
        {
            (Identity, IsFormed) = (identity, isFormed);
        }
        else if (ids.Values.Where(id => id.Role == RoleNames.Formation).ToList() is [var formation])
        {
            (Identity, IsFormed) = (new Identity(formation.Cluster, formation.Member.Id, formation.Member.Incarnation), true);
            findings.Add($"The file {file} is missing or damaged", "Restore it from any copy, because the identity never changes.");
        }
        else
        {
            throw new PaxosConfigurationException($"The file {file} is missing or damaged, and the journal does not say either to which node it belongs. Restore the file.");
        }
        if (ids.Values.FirstOrDefault(id => id.Cluster != Identity.Cluster || id.Member != Identity.Member) is { } other)
        {
            findings.Add(
                $"The journal also has records of node {other.Member.Id} of cluster {other.Cluster}, incarnation {other.Member.Incarnation}",
                "Nothing has to be done if the node starts, because it ignores them. If not, it was given the journal of another node.");
        }
    }

    private void ReadMembers(OfflineJournal? journal)
    {
        if (journal is null)
            return;
        var isBorn = false;
        var damage = journal.Read(Id("_", RoleNames.Formation), @event =>
        {
            isBorn |= @event is Born;
            var configuration = (@event as GenesisAgreed)?.Genesis ?? (@event as ConfigurationKnown)?.Configuration;
            if (configuration?.Epoch > (known?.Epoch ?? 0))
                known = configuration;
        });
        damage ??= IsFormed && !isBorn ? "the journal does not say that the node was started" : null;
        damage ??= journal.Read(Id(GroupId.Default.ToString(), RoleNames.Epochs), @event => opened = (@event as EpochOpened)?.Configuration ?? opened);
        if (damage is not null)
            findings.Add($"The journal does not say who the members are: {damage}", StorageFault.WayBack("the journal"));
    }

    private void ReadSettings(IEnumerable<PersistenceId> ids)
    {
        const string WayOut = "Restore it as it was when the node last ran, or copy it from another node of this cluster.";
        // With a damaged file, the logs say how many groups there are, but not how keys are mapped to them.
        var logs = ids.Select(id => id.Group).Distinct().Count(Registers.RegisterGroups.IsOne);
        var loses = logs > 1 ? "access to most registers, unless paxos.registers.group-segments was 0" : null;
        if (RegisterGroupsFile.Read(directory) is { } layout)
            RegisterGroups = layout;
        else
            findings.Add($"The file {Path.Combine(directory, RegisterGroupsFile.Name)} is damaged", WayOut, loses);
        RegisterGroups = RegisterGroups with { Groups = Math.Max(RegisterGroups.Groups, logs) };
        if (ProtocolsFile.Read(directory) is null)
            findings.Add($"The file {Path.Combine(directory, ProtocolsFile.Name)} is damaged", WayOut);
        if (AssumedSettingsFile.IsDamaged(directory))
        {
            findings.Add(
                $"The file {Path.Combine(directory, AssumedSettingsFile.Name)} is damaged",
                AssumedSettingsFile.WayOut,
                "some writes from before log rules 10, unless the new node starts with the settings of that time");
        }
    }

    private void ReadLogs(OfflineJournal? journal, IReadOnlyCollection<PersistenceId> ids)
    {
        var protocols = ProtocolsFile.Read(directory) ?? new Dictionary<string, string>();
        var snapshots = Snapshots("").Concat(UsesStops ? Snapshots(SnapshotFiles.AtStop).Where(stop => stop.State is not null) : [])
            .OrderByDescending(snapshot => snapshot.Slot).ToLookup(snapshot => snapshot.Group);
        var roles = ids.Where(id => id.IsOfLog).ToLookup(id => new GroupId(id.Group), id => id.Role);
        ProtocolName = ProtocolOf(GroupId.Default);
        Logs =
        [
            .. roles.Select(group => group.Key).Union(snapshots.Select(group => group.Key))
                .OrderBy(group => group != GroupId.Default).ThenBy(group => group.ToString(), StringComparer.Ordinal)
                .Select(group => new OfflineLog(Identity, group, ProtocolOf(group), [.. snapshots[group]], journal)),
        ];
        foreach (var log in Logs)
            findings.Check(log);

        IEnumerable<OfflineSnapshot> Snapshots(string suffix) =>
            SnapshotFiles.Find(Path.Combine(directory, DataDirectory.Snapshots), suffix)
                .Select(found => OfflineSnapshot.Read(Identity.Cluster, found.Group, found.Slot, found.Path));

        string ProtocolOf(GroupId group)
        {
            if (roles.Contains(group))
                return roles[group].Contains(RoleNames.OfLog(Role.Server)) ? ProtocolNames.Raft : ProtocolNames.Paxos;
            var name = Registers.RegisterGroups.IsOne(group.ToString()) ? GroupId.Default.ToString() : group.ToString();
            return protocols.GetValueOrDefault(name, ProtocolNames.Paxos);
        }
    }

    private string Id(string group, string role) => PersistenceId.Of(Identity.Cluster, group, Identity.Member, role);

}
