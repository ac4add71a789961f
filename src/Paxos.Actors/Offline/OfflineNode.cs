using System.Globalization;
using Microsoft.Data.Sqlite;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Roles;
using Paxos.Actors.Settings;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;
using Paxos.Protocol.Registers;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.Offline;

/// <summary>
/// Reads and checks the whole data directory of a node that is not running. No file in the directory changes, and no node can use it until
/// <see cref="Dispose"/>.
/// </summary>
internal sealed class OfflineNode : IDisposable
{
    private readonly string directory;
    private readonly string scratch;
    private readonly List<Problem> problems = [];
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

    /// <summary>True if the node has begun to keep its decisions in a store.</summary>
    public long JournalBytes { get; private set; }

    public long Records { get; private set; }

    public KeyLayout RegisterGroups { get; private set; } = 1;

    /// <summary>The registers' protocol, one of <see cref="ProtocolNames"/>. It is known even if their logs are lost.</summary>
    public string ProtocolName { get; private set; } = ProtocolNames.Paxos;

    /// <summary>The group in which the members change comes first.</summary>
    public IReadOnlyList<OfflineLog> Logs { get; private set; } = [];

    /// <summary>Null: there is neither a journal nor a store.</summary>
    public OfflineDecisions? Decisions { get; private set; }

    public IReadOnlyList<Problem> Problems => problems;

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

    private string LossOfJournal =>
        $"{(File.Exists(StoreFile) ? "the newest" : "all")} decisions, and everything that is newer than the snapshots";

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
        var journalFile = Path.Combine(directory, DataDirectory.JournalName);
        if (!File.Exists(identityFile) && !File.Exists(journalFile))
            throw new PaxosConfigurationException($"The directory {directory} is not the data directory of a node: it has neither an identity nor a journal.");
        held = DirectoryLock.Hold(directory);
        foreach (var part in LinkedPart.In(directory))
        {
            if (held.HoldLinked(part) is { } conflict)
                Add(conflict, part.WayOut);
        }
        var folder = Path.Combine(directory, DataDirectory.Segments);
        JournalBytes = new[] { journalFile, $"{journalFile}-wal" }.Where(File.Exists).Sum(file => new FileInfo(file).Length) + SegmentFiles.BytesIn(folder);
        var isInFile = File.Exists(journalFile) && !File.Exists(Path.Combine(directory, JournalEnds.Name));
        using var journal = database is null || isInFile ? OpenJournal(journalFile) : OpenDatabase(database);
        journalFile = Database ?? journalFile;
        var ids = ReadIds(journal, journalFile);
        var isReadable = journal is not null && problems.TrueForAll(problem => problem.Loses is null);
        var isOldCopy = isReadable && !journal!.HasSegments && journal.IsBehind(folder);
        if (isOldCopy)
        {
            var older = LossVerdict.Describe(SegmentSetup.OlderThanSegments(journalFile, folder));
            Add(older, StorageFault.WayBack("that file"), "the decisions that are newer than that file");
        }
        using var segments = isOldCopy || (journal?.HasSegments ?? Directory.Exists(folder)) ? OpenSegments(folder) : null;
        HasSegments = segments is not null;
        foreach (var (key, id) in ReadIds(segments, folder))
            ids[key] = id;
        ReadIdentity(identityFile, ids);
        if (segments is not null && ids.Values.Where(id => id.IsOfLog).ToList() is [_, ..] logs && logs.TrueForAll(id => id.Member != Identity.Member))
            Add($"The journal {folder} belongs to another node", StorageFault.WayBack("that directory"), "everything that is newer than the snapshots");
        if (isReadable && !HasSegments && journal!.FindLost(directory, Identity.Incarnation) is { } lost)
        {
            var hint = Database is null ? " If the node has used a database last, add --config." : "";
            var finding = LossVerdict.Describe(LostRecords.Of(journalFile, lost));
            Add(finding + hint, StorageFault.WayBackToDatabase, "the newest writes and decisions of this node");
        }
        if (isReadable && Database is null && journal!.Loss(journalFile, Identity.Incarnation) is { } loss)
            Add(loss, StorageFault.WayBack("the journal"), "the newest records of that file");
        if (OldCopyMark.In(directory) is { } refusal)
            Add(refusal, "Start the node with its newest data, or replace it. For 'paxos recover', prefer the directory of another node.");
        ReadMembers(journal);
        ReadSettings(ids.Values);
        ReadLogs(segments ?? journal, ids.Values);
        if (segments is not null)
            ReadOthers(segments, ids, folder);
        ReadDecisions(journal, segments, ids);
        Records = segments?.Records ?? 0;
        if (journal is null)
            return;
        ReadOthers(journal, ids, journalFile);
        Records += journal.Records;
        if (problems.Count == 0 && journal.Mistake() is { } mistake)
            Add($"The journal {journalFile} is damaged ({mistake}), although all records can be read", StorageFault.WayBack("the journal"));
    }

    private void ReadShapes()
    {
        Shapes = OfflineShapes.Read(directory, Logs, areWhole: problems.TrueForAll(problem => problem.Loses is null));
        if (Shapes.Damage is { } damage)
            Add(damage, "Start the node with the release of the app that it ran last. It then writes the file again.");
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
            Add($"The journal {file} is damaged: {id}, {damage}", StorageFault.WayBack("the journal"), "at least one decision");
        }
        const string Harmless = "Start the node. It rewrites the file if this damage ever affects a read or a write.";
        var wayOut = Decisions.Store.IsRepairable
            ? "Start the node. It repairs the file with the help of the other members, and its status says if it cannot."
            : StorageFault.WayBack("that file");
        if (Decisions.Store.StaleLog is { } stale)
            Add(stale, StaleLog.WayOut);
        if (Decisions.Store.Loss is { } loss)
            Add($"The file {StoreFile} is damaged: {loss}", wayOut, "the decisions that cannot be read");
        else if (Decisions.Store.Mistake() is { } mistake)
            Add($"The file {StoreFile} is damaged ({mistake}), although all decisions can be read", wayOut);
        else if (Decisions.Store.MistakeInPages() is { } inPages)
            Add($"The file {StoreFile} is damaged ({inPages}), although all decisions can be read", Harmless);
    }

    private OfflineJournal OpenDatabase(JournalDatabase database)
    {
        var copy = Path.Combine(scratch, DataDirectory.JournalName);
        var owner = JournalMove.OwnerOf(directory);
        database.Plugin = new OwnTable(database.Plugin, directory, owner.Node, isEmpty: false).Plugin;
        new DatabaseRows(database, owner).Export(copy);
        if (!File.Exists(Path.Combine(directory, DataDirectory.JournalName)) && JournalCopies.LeftOver(directory) is { } lost)
            Add(LossVerdict.Describe(lost), StorageFault.WayBack("that file"), "the writes and decisions since that move");
        (Database, JournalBytes) = (database.Name, new FileInfo(copy).Length);
        return new OfflineJournal(JournalCopies.Open(copy));
    }

    private OfflineJournal? OpenJournal(string file)
    {
        string mistake;
        IsJournalElsewhere = !File.Exists(file) && File.Exists(Path.Combine(directory, DataDirectory.JournalElsewhereName));
        if (IsJournalElsewhere)
        {
            problems.Add(new Problem("The node keeps its journal elsewhere, for example in PostgreSQL.", "", LossOfJournal)
            {
                IsDamage = false,
            });
            return null;
        }
        if (new FileInfo(file) is not { Exists: true, Length: > 0 })
        {
            mistake = "is missing or empty. The node may have kept its journal elsewhere, for example in PostgreSQL";
        }
        else
        {
            try
            {
                var stale = StaleLog.OfJournal(file);
                if (stale is not null)
                    Add(stale, StaleLog.WayOut);
                return OfflineJournal.Open(file, scratch, withLog: stale is null);
            }
            catch (SqliteException e)
            {
                mistake = $"cannot be read: {e.Message}";
            }
            catch (IOException e) when (StorageFault.IsDiskFull(e))
            {
                throw new IOException(
                    $"The journal {file} has to be copied for the check, "
                    + $"but there is no space for its {new FileInfo(file).Length} bytes in {scratch}.", e);
            }
        }
        Add($"The journal {file} {mistake}", StorageFault.WayBack("the journal"), LossOfJournal);
        return null;
    }

    private OfflineJournal OpenSegments(string folder)
    {
        const string Loses = "the entries in that part of the file, and the entries and decisions that are not known to be chosen";
        var reader = new SegmentReader(folder);
        foreach (var damage in reader.Damages)
            Add($"The journal {folder} is damaged: {damage}", StorageFault.WayBack("that directory"), Loses);
        return new OfflineJournal(reader);
    }

    private Dictionary<string, PersistenceId> ReadIds(OfflineJournal? journal, string file)
    {
        var ids = new Dictionary<string, PersistenceId>(StringComparer.Ordinal);
        try
        {
            foreach (var id in journal?.PersistenceIds() ?? [])
            {
                if (PersistenceId.Parse(id) is { } parsed)
                    ids.Add(id, parsed);
                else
                    Add($"The journal {file} has records that no node has written ({id})", "Nothing has to be done, because the node ignores them.");
            }
        }
        catch (SqliteException e)
        {
            Add($"The journal {file} cannot be read: {e.Message}", StorageFault.WayBack("the journal"), LossOfJournal);
        }
        return ids;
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
            Add($"The file {file} is missing or damaged", "Restore it from any copy, because the identity never changes.");
        }
        else
        {
            throw new PaxosConfigurationException($"The file {file} is missing or damaged, and the journal does not say either to which node it belongs. Restore the file.");
        }
        if (ids.Values.FirstOrDefault(id => id.Cluster != Identity.Cluster || id.Member != Identity.Member) is { } other)
        {
            Add(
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
            Add($"The journal does not say who the members are: {damage}", StorageFault.WayBack("the journal"));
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
            Add($"The file {Path.Combine(directory, RegisterGroupsFile.Name)} is damaged", WayOut, loses);
        RegisterGroups = RegisterGroups with { Groups = Math.Max(RegisterGroups.Groups, logs) };
        if (ProtocolsFile.Read(directory) is null)
            Add($"The file {Path.Combine(directory, ProtocolsFile.Name)} is damaged", WayOut);
        if (AssumedSettingsFile.IsDamaged(directory))
        {
            Add(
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
            Check(log);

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

    private void Check(OfflineLog log)
    {
        if (log.UnsupportedRules is { } rules)
        {
            throw new PaxosConfigurationException(string.Create(
                CultureInfo.InvariantCulture,
                $"The log of group {log.Group} uses rules {rules}, and this version of paxos supports rules up to {LogRules.Newest}. Use the version that the node ran."));
        }
        if (log.Damage is { } damage)
        {
            Add(
                $"The journal of group {log.Group} is damaged {damage}",
                StorageFault.WayBack("the journal"),
                string.Create(CultureInfo.InvariantCulture, $"the entries of group {log.Group} after slot {log.Through}"));
        }
        if (log.LostThrough > 0)
        {
            Add(
                string.Create(CultureInfo.InvariantCulture, $"No intact snapshot of group {log.Group} has the slots {log.Through + 1} to {log.LostThrough}, which the log does not have any more"),
                StorageFault.WayBack("the newest snapshot"),
                string.Create(CultureInfo.InvariantCulture, $"everything in group {log.Group} after slot {log.Through}"));
        }
        foreach (var snapshot in log.Snapshots.Where(snapshot => snapshot.Mistake is not null))
        {
            Add(
                $"The snapshot {snapshot.Path} is damaged: {snapshot.Mistake}",
                log.LostThrough > 0 ? StorageFault.WayBack("that file") : "Nothing has to be done, because the node can do without it, and replaces it.");
        }
    }

    // The records of these roles are not needed for a new cluster.
    private void ReadOthers(OfflineJournal journal, Dictionary<string, PersistenceId> ids, string file)
    {
        foreach (var (key, id) in ids)
        {
            if (id.Member == Identity.Member
                && (id.Role == RoleNames.Proposer || id.Role == RoleNames.OfLog(Role.Proposer))
                && journal.Read(key, _ => { }) is { } damage)
            {
                Add($"The journal {file} is damaged: {key}, {damage}", StorageFault.WayBack("the journal"));
            }
        }
    }

    private string Id(string group, string role) => PersistenceId.Of(Identity.Cluster, group, Identity.Member, role);

    private void Add(string what, string wayOut, string? loses = null) => problems.Add(new Problem($"{what.TrimEnd('.')}.", wayOut, loses));
}
