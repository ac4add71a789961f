using System.Globalization;
using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Apache;

/// <summary>The tree of a data directory, without its sessions and their ephemeral nodes.</summary>
/// <param name="Snapshot">The name of the file. Null: there is none.</param>
/// <param name="LastZxid">The last zxid that the directory has.</param>
/// <param name="NextZxid">Begins an epoch that no client has seen.</param>
internal sealed record StoredEnsemble(
    ZNodeTree Tree, string? Snapshot, int Logs, int Sessions, int Ephemerals, long LastZxid, long NextZxid)
{
    /// <inheritdoc cref="ReplayedTree.TimeoutsMs"/>
    public IReadOnlyCollection<int> TimeoutsMs { get; init; } = [];
}

/// <summary>
/// Reads a data directory of Apache ZooKeeper: the newest snapshot, and the transactions that follow it.
/// </summary>
internal sealed class DataDirectory
{
    /// <summary>The version in the header of each file, and in the name of the folder.</summary>
    public const int FormatVersion = 2;

    public const string UseAnother = "Use the data directory of another server.";

    private const string Folder = "version-2";
    private const string OldFolder = "version-1";
    private const string SnapshotPrefix = "snapshot.";
    private const string LogPrefix = "log.";
    private const int EpochBits = 32;

    // A zxid beyond it can only be damage, and would leave no room for more.
    private const long MaxZxid = long.MaxValue / 2;

    private readonly string directory;
    private readonly string logDirectory;
    private readonly bool hasLogDirectory;
    private readonly Action<string> warn;

    /// <param name="path">The dataDir of the server's zoo.cfg, or the folder version-2 in it.</param>
    /// <param name="logPath">The dataLogDir, if the server has one.</param>
    /// <param name="warn">Told about damage that can be ignored.</param>
    /// <exception cref="ImportException">The directory is from an unknown version.</exception>
    public DataDirectory(string path, string? logPath, Action<string> warn)
    {
        this.warn = warn;
        directory = FolderOf(path);
        logDirectory = logPath is null ? directory : FolderOf(logPath);
        hasLogDirectory = logPath is not null;
    }

    /// <exception cref="ImportException">A file is missing or damaged.</exception>
    /// <exception cref="IOException">A file cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">A file cannot be read.</exception>
    public StoredEnsemble Read()
    {
        var snapshots = Files(directory, SnapshotPrefix);
        var logs = Files(logDirectory, LogPrefix);
        if (snapshots.Count == 0 && logs.Count == 0)
            throw new ImportException($"{directory} has neither snapshots nor transaction logs. Use the dataDir of the server's zoo.cfg.");
        var before = Describe(snapshots.Concat(logs));

        var (tree, snapshot) = ReadSnapshot(snapshots);
        var last = snapshot?.Zxid ?? 0;
        if (logs.Count == 0 && last > 0 && !hasLogDirectory)
        {
            throw new ImportException(
                $"{directory} has no transaction logs. If the server's zoo.cfg has a dataLogDir, name it with --logs. "
                + "If there are no logs at all, use --logs with the same directory.");
        }
        // The first of them may begin before the snapshot.
        var first = Math.Max(0, logs.FindLastIndex(log => log.Zxid <= last + 1));
        foreach (var log in logs.Skip(first))
            last = Replay(tree, log, last, snapshot is null);
        if (tree.NewestChange > last)
        {
            throw new ImportException(
                $"The snapshot has changes up to zxid 0x{tree.NewestChange:x}, but the transaction logs end at 0x{last:x}. "
                + $"If the server's zoo.cfg has a dataLogDir, name it with --logs. Otherwise: {UseAnother}");
        }
        if (!before.SequenceEqual(Describe(Files(directory, SnapshotPrefix).Concat(Files(logDirectory, LogPrefix)))))
            throw new ImportException($"The files in {directory} have changed. Stop the server that uses them.");

        var sessions = tree.Sessions;
        // Servers count an epoch for each leader, even if it has written nothing. Clients may have seen its first zxid.
        var next = (Math.Max(last >> EpochBits, Math.Max(Epoch("currentEpoch"), Epoch("acceptedEpoch"))) + 1) << EpochBits;
        var ephemerals = tree.EndSessions(next);
        Quotas.RecountAll(tree.Nodes);
        return new StoredEnsemble(tree.Nodes, snapshot?.Name, logs.Count - first, sessions, ephemerals, last, next) { TimeoutsMs = tree.TimeoutsMs };
    }

    private static string FolderOf(string path)
    {
        if (Directory.Exists(Path.Combine(path, Folder)))
            return Path.Combine(path, Folder);
        if (Directory.Exists(Path.Combine(path, OldFolder)))
            throw new ImportException($"{path} is from a version before ZooKeeper 3. Upgrade that ensemble to 3.5 or later first.");
        return path;
    }

    private (ReplayedTree Tree, StoredFile? File) ReadSnapshot(List<StoredFile> snapshots)
    {
        foreach (var snapshot in Enumerable.Reverse(snapshots))
        {
            try
            {
                return (Snapshot.Read(snapshot.Path), snapshot);
            }
            catch (Exception e) when (e is FormatException or InvalidDataException)
            {
                // The server may have been killed while it wrote the snapshot. Then the log still has everything since the one before.
                warn($"{snapshot.Name} is damaged or incomplete, so it is left out. {e.Message}");
            }
        }
        return snapshots.Count == 0
            ? (new ReplayedTree(), null)
            : throw new ImportException($"All snapshots in {directory} are damaged. {UseAnother}");
    }

    /// <summary>Applies all transactions after this zxid. Returns the last one's zxid.</summary>
    private long Replay(ReplayedTree tree, StoredFile log, long last, bool isFromEmpty)
    {
        var transactions = TransactionLog.Read(
            File.OpenRead(log.Path),
            log.Name,
            () => warn($"{log.Name} ends in an incomplete transaction, which is left out. No client got an answer for it."));
        foreach (var transaction in transactions)
        {
            var reader = new RecordReader(transaction);
            var header = TransactionHeader.Read(ref reader);
            if (header.Zxid <= last)
                continue;
            if (!Follows(last, header.Zxid, isFromEmpty && last == 0))
            {
                throw new ImportException(last == 0
                    ? $"The transaction logs begin at zxid 0x{header.Zxid:x}, and there is no snapshot of what was before. {UseAnother}"
                    : $"The transactions between zxid 0x{last:x} and 0x{header.Zxid:x} are missing. {UseAnother}");
            }
            try
            {
                tree.Apply(header, ref reader);
            }
            catch (FormatException e)
            {
                throw new ImportException(
                    $"{log.Name} has a transaction that is not from ZooKeeper 3.5 to 3.8: zxid 0x{header.Zxid:x}. {e.Message}");
            }
            last = header.Zxid;
        }
        return last;
    }

    // Every transaction has the next number, and each leader begins an epoch with 1. The first epoch is 0 for a server that stands alone.
    private static bool Follows(long last, long next, bool isFirst)
    {
        var (lastEpoch, epoch) = (last >> EpochBits, next >> EpochBits);
        return next == last + 1 || (next < MaxZxid && (uint)next <= 1 && epoch > lastEpoch && (epoch == 1 || !isFirst));
    }

    private long Epoch(string name)
    {
        var path = Path.Combine(directory, name);
        return File.Exists(path) && int.TryParse(File.ReadAllText(path).Trim(), CultureInfo.InvariantCulture, out var epoch) ? epoch : 0;
    }

    /// <summary>Returns the files that have a zxid in their names, in order.</summary>
    private static List<StoredFile> Files(string folder, string prefix)
    {
        var files = new List<StoredFile>();
        foreach (var path in Directory.EnumerateFiles(folder, prefix + "*"))
        {
            var parts = Path.GetFileName(path).Split('.');
            if (long.TryParse(parts[1], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var zxid)
                && zxid is >= 0 and < MaxZxid)
            {
                files.Add(new StoredFile(path, zxid));
            }
        }
        files.Sort((one, other) => one.Zxid.CompareTo(other.Zxid));
        return files;
    }

    private static List<(string Path, long Size, DateTime WrittenAt)> Describe(IEnumerable<StoredFile> files) =>
        [.. files.Select(file => new FileInfo(file.Path)).Select(file => (file.FullName, file.Length, file.LastWriteTimeUtc))];

    private readonly record struct StoredFile(string Path, long Zxid)
    {
        public string Name => System.IO.Path.GetFileName(Path);
    }
}

/// <summary>A data directory cannot be imported. The message says why, and what to do.</summary>
internal sealed class ImportException(string message) : Exception(message);
