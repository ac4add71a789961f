using System.Collections.Immutable;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Platforms;
using Paxos.Actors.Settings;
using Paxos.Protocol;
using Paxos.Protocol.Membership;
using Paxos.Protocol.Registers;

namespace Paxos.Actors.Storage;

/// <summary>The directory with everything that a node must never forget.</summary>
/// <remarks>
/// A new node first writes the identity file in the state "forming", then <see cref="Born"/> to its journal, and then the identity file in
/// the state "formed". So if the state is "formed" and the journal has no Born, the journal was lost.
/// </remarks>
internal sealed class DataDirectory : IDisposable
{
    /// <summary>The name of the directory inside with the snapshots of all groups.</summary>
    public const string Snapshots = "snapshots";

    /// <summary>A key in the <see cref="Exception.Data"/> of the error for a directory with another name of the cluster.</summary>
    public const string OfOtherCluster = "Paxos.OtherCluster";

    /// <summary>The name of the directory inside with the records of the logs, if they are not in the SQLite file.</summary>
    public const string Segments = "segments";

    public const string IdentityName = DataPath.IdentityName;
    public const string JournalName = DataPath.JournalName;

    public const string StoreName = "decisions.db";
    public const string AddressesName = "addresses";

    /// <summary>This file says that the journal is not missing, but in a database or with another plugin.</summary>
    public const string JournalElsewhereName = "journal-elsewhere";

    /// <summary>This file says that the rows in the database are left over from a move, in case journal.db is lost.</summary>
    public const string LeftDatabaseName = "left-database";

    private const string ClusterSeenName = "cluster-seen";

    private readonly Lock gate = new();
    private readonly string path;
    private readonly string identityFile;
    private readonly DurableFile files;
    private readonly Platform platform;
    private DirectoryLock? held;
    private HeldFiles? journal;

    private DataDirectory(string path, DurableFile files, IReadOnlyDictionary<string, string> protocols, Platform platform)
    {
        Protocols = protocols;
        this.files = files;
        this.platform = platform;
        this.path = path;
        identityFile = Path.Combine(path, IdentityName);
        JournalFile = Path.Combine(path, JournalName);
        Addresses = new AddressFile(Path.Combine(path, AddressesName), files);
        AssumedSettings = new AssumedSettingsFile(path, files);
    }

    public static ReadOnlySpan<byte> JournalElsewhereText => "This node's journal is elsewhere.\n"u8;

    public Identity Identity { get; private set; } = null!;

    public bool IsFormed { get; private set; }

    /// <summary>True if a member has answered this node while it was empty. The node must then never found a cluster.</summary>
    public bool HasSeenCluster { get; private set; }

    public string JournalFile { get; }

    public string StoreFile => Path.Combine(path, StoreName);

    /// <summary>True if the directory may have decisions in a store, so that earlier versions refuse it.</summary>
    public bool HasStore { get; private set; }

    public AddressFile Addresses { get; }

    public AssumedSettingsFile AssumedSettings { get; }

    public LossVerdict Losses { get; private set; } = null!;

    public PeerStoresFile PeerStores { get; private set; } = null!;

    public SetAside Aside => new(path, files);

    /// <summary>The protocol of each group that this node hosts.</summary>
    public IReadOnlyDictionary<string, string> Protocols { get; }

    public string SnapshotDirectory => Path.Combine(path, Snapshots);

    public string SegmentDirectory => Path.Combine(path, Segments);

    /// <inheritdoc cref="ChosenStore.LostFile"/>
    public Func<string?>? LostStore { private get; set; }

    /// <summary>Returns a file that was deleted or replaced, or null. Each journal looks for its other files itself.</summary>
    public string? FindLostFile() => HeldFiles.IsGone(identityFile) ? identityFile : journal?.FindLost() ?? LostStore?.Invoke();

    public JournalEnds OpenJournalEnds() => new(path, Identity.Incarnation);

    /// <summary>Called when the node has found its journal.</summary>
    public void NoteJournal(bool isHere)
    {
        journal = isHere ? new HeldFiles(JournalFile) : null;
        var marker = Path.Combine(path, JournalElsewhereName);
        // Only 'paxos doctor' needs the marker, so a full disk must not stop the start.
        if (isHere == File.Exists(marker))
            CleanUp.Try(isHere ? () => File.Delete(marker) : () => files.Replace(marker, JournalElsewhereText));
    }

    /// <summary>Checks the small files that only a start reads. Returns each path, and whether the file is intact.</summary>
    public IReadOnlyList<(string Path, bool IsIntact)> CheckSmallFiles() =>
    [
        (identityFile, IsIdentityIntact()),
        (Path.Combine(path, RegisterGroupsFile.Name), RegisterGroupsFile.Read(path) is not null),
        (Path.Combine(path, ProtocolsFile.Name), ProtocolsFile.Read(path) is not null),
        (Path.Combine(path, AssumedSettingsFile.Name), !AssumedSettingsFile.IsDamaged(path)),
    ];

    /// <summary>Returns the remedy for damage to one of the small files.</summary>
    public static string WayOutFor(string file) => Path.GetFileName(file) switch
    {
        IdentityName => "The node writes it again.",
        AssumedSettingsFile.Name => AssumedSettingsFile.WayOut,
        _ => "Restore it from any copy, or copy it from another node of this cluster.",
    };

    /// <summary>Writes the identity again. Returns false for another file, which the node does not have in memory.</summary>
    public bool TryRepair(string file)
    {
        if (file != identityFile)
            return false;
        lock (gate)
            files.Replace(identityFile, IdentityFile.Encode(Identity, IsFormed, HasStore));
        return true;
    }

    /// <summary>Returns the size of the journal's files, or null if the journal is elsewhere.</summary>
    public long? JournalBytes() => new FileInfo(JournalFile) is { Exists: true } file ? file.Length + SegmentFiles.BytesIn(SegmentDirectory) : null;

    /// <summary>Returns all groups that the node has ever hosted.</summary>
    public IEnumerable<string> KnownGroups() => ProtocolsFile.Read(path)?.Keys ?? [];

    /// <summary>Opens the directory, and locks it until <see cref="Dispose"/>.</summary>
    /// <param name="bootstrap">True if an empty directory may become the directory of a new node.</param>
    /// <param name="protocols">The protocol of each group that the node hosts. Null: none is checked.</param>
    /// <param name="isBeingFilled">True: the caller is the restore that fills the directory (<see cref="NewDirectory"/>).</param>
    /// <param name="platform">Draws the incarnation of a new node. Null: the real one.</param>
    public static DataDirectory Open(
        string path,
        string cluster,
        NodeId node,
        bool bootstrap,
        DiskSync? sync = null,
        KeyLayout? registerGroups = null,
        IReadOnlyDictionary<string, string>? protocols = null,
        bool isBeingFilled = false,
        Platform? platform = null)
    {
        var full = Path.GetFullPath(path);
        if (File.Exists(full))
            throw new PaxosConfigurationException($"The data directory {full} is a file. Use a directory.");
        if (!isBeingFilled)
            NewDirectory.RefuseUnfinished(full);
        var directory = new DataDirectory(full, new DurableFile(sync), protocols ?? ImmutableDictionary<string, string>.Empty, platform ?? Platform.Real);
        try
        {
            directory.TranslateDiskErrors(() => directory.Open(cluster, node, bootstrap, registerGroups ?? 1, isBeingFilled));
            return directory;
        }
        catch
        {
            directory.Dispose();
            throw;
        }
    }

    /// <summary>Makes the folder of the snapshots durable, once for all groups.</summary>
    /// <exception cref="PaxosConfigurationException">The disk has failed.</exception>
    public void PrepareSnapshots() => TranslateDiskErrors(() =>
    {
        PrivateFiles.CreateDirectory(SnapshotDirectory);
        files.SyncDirectory(path);
    });

    /// <summary>Called when <see cref="Born"/> is durable in the journal, before the node takes part.</summary>
    public void MarkFormed() => Mark(isFormed: true, hasStore: false);

    /// <summary>Called before the first record that an earlier version would overlook. Any thread may call it.</summary>
    public void MarkStore() => Mark(isFormed: false, hasStore: true);

    /// <summary>Called before the node records that it is a member.</summary>
    public void SaveAssumedSettings() => TranslateDiskErrors(AssumedSettings.Save);

    /// <exception cref="IOException">The disk has failed.</exception>
    public void MarkClusterSeen()
    {
        if (!HasSeenCluster)
            files.Replace(Path.Combine(path, ClusterSeenName), "This node has seen its cluster, so it never founds one.\n"u8.ToArray());
        HasSeenCluster = true;
    }

    public bool IsClosed { get; private set; }

    public void Dispose()
    {
        held?.Dispose();
        IsClosed = true;
    }

    private ulong StoredRows()
    {
        try
        {
            using var tables = new ChosenTables(SqliteFiles.ConnectReadOnly(StoreFile), Identity.Incarnation);
            return tables.ReadState().State.Head;
        }
        catch (Exception e) when (e is System.Data.Common.DbException or IOException || SqliteFiles.IsDamage(e))
        {
            return 0;
        }
    }

    private bool IsIdentityIntact()
    {
        lock (gate)
        {
            var bytes = File.ReadAllBytes(identityFile);
            return IdentityFile.Decode(bytes) == (Identity, IsFormed) && IdentityFile.HasStore(bytes) == HasStore;
        }
    }

    private void Mark(bool isFormed, bool hasStore)
    {
        lock (gate)
        {
            var next = (IsFormed: IsFormed || isFormed, HasStore: HasStore || hasStore);
            if (next == (IsFormed, HasStore))
                return;
            TranslateDiskErrors(() => files.Replace(identityFile, IdentityFile.Encode(Identity, next.IsFormed, next.HasStore)));
            (IsFormed, HasStore) = next;
        }
    }

    private void Open(string cluster, NodeId node, bool bootstrap, KeyLayout registerGroups, bool isBeingFilled)
    {
        if (!Directory.Exists(path))
        {
            if (!bootstrap)
                throw NoIdentity(node);
            files.CreateDirectory(path);
        }
        held = DirectoryLock.Take(path);
        // Again, because a restore may have begun meanwhile.
        if (!isBeingFilled)
            NewDirectory.RefuseUnfinished(path);
        if (bootstrap)
            Aside.Finish();
        if (File.Exists(identityFile))
            Read(cluster, node, registerGroups);
        else if (File.Exists(JournalFile) || SegmentFiles.BytesIn(SegmentDirectory) > 0)
            throw IdentityLost();
        else if (bootstrap)
            BeBorn(cluster, node, registerGroups);
        else
            throw NoIdentity(node);
        AssumedSettings.Read();
        Losses = new LossVerdict(Identity, new OldCopyMark(path, Identity.Incarnation, files, StoredRows));
        HasSeenCluster = File.Exists(Path.Combine(path, ClusterSeenName));
        held.Own(LinkedPart.In(path));
        PeerStores = new PeerStoresFile(path);
    }

    private void Read(string cluster, NodeId node, KeyLayout registerGroups)
    {
        var bytes = File.ReadAllBytes(identityFile);
        if (IdentityFile.Decode(bytes) is not var (identity, isFormed))
        {
            throw new PaxosConfigurationException(
                $"The file {identityFile} is damaged: its checksum does not match. Restore that file as it was when the node last ran. "
                + "Nothing else in the directory has to change. Do not create a new file: the other nodes know this node by the old one.");
        }
        if (identity.Cluster != cluster)
        {
            var refusal = OfAnother($"cluster '{identity.Cluster}', not to '{cluster}'");
            refusal.Data[OfOtherCluster] = identity.Cluster;
            throw refusal;
        }
        if (identity.Node != node)
            throw OfAnother($"node '{identity.Node}', not to '{node}'");
        new RegisterGroupsFile(path, files).Check(registerGroups);
        new ProtocolsFile(path, files).Check(Protocols);
        // The last process may have renamed a file, and then failed to sync the directory.
        files.SyncDirectory(path);
        (Identity, IsFormed, HasStore) = (identity, isFormed, IdentityFile.HasStore(bytes));
    }

    private void BeBorn(string cluster, NodeId node, KeyLayout registerGroups)
    {
        if (!NodeId.IsValid(cluster))
        {
            throw new PaxosConfigurationException(
                $"The cluster name '{cluster}' is not valid. Use 1 to {NodeId.MaxLength} characters of a-z A-Z 0-9 - _ .");
        }
        new RegisterGroupsFile(path, files).Write(registerGroups);
        new ProtocolsFile(path, files).Write(Protocols);
        Identity = new Identity(cluster, node, Incarnations.Draw(platform));
        files.Replace(identityFile, IdentityFile.Encode(Identity, isFormed: false));
    }

    private PaxosConfigurationException NoIdentity(NodeId node) => new(
        $"The data directory {path} holds no identity of node '{node}'. If this node ran before, start it with its old directory, because "
        + "that holds what the node promised. If the node is new, start it with --join (paxos.join = on), because it is no founder.");

    private PaxosConfigurationException IdentityLost() => new(
        $"The data directory {path} holds a journal ({(File.Exists(JournalFile) ? JournalFile : SegmentDirectory)}) but no identity. Either the file {identityFile} was deleted, or the "
        + "journal was copied here. Restore that file. For a new node, use another, empty directory.");

    private PaxosConfigurationException OfAnother(string whose) => new(
        $"The data directory {path} belongs to {whose} (file {identityFile}). Use this node's own directory.");

    private void TranslateDiskErrors(Action access)
    {
        try
        {
            access();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Unusable(e);
        }
    }

    private PaxosConfigurationException Unusable(Exception e) => StorageFault.IsDiskFull(e)
        ? new($"The data directory {path} cannot be written, because the disk is full. Free some space and start the node again.", e)
        : new($"The data directory {path} cannot be used: {e.Message} Check that it exists and that this user may write there.", e);
}
