using Paxos.Actors.Backups;
using Paxos.Actors.Leases;
using Paxos.Actors.Platforms;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors;

/// <summary>Checks the backups that <see cref="PaxosExtension.BackupAsync"/> has written, and starts new clusters from them.</summary>
public static class PaxosBackup
{
    /// <summary>Reads the whole backup.</summary>
    /// <exception cref="InvalidDataException">The file is damaged, incomplete, or of a newer version.</exception>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public static BackupSummary Check(string file)
    {
        using var stream = File.OpenRead(file);
        return Check(stream, file, CancellationToken.None);
    }

    /// <param name="file">The name of the backup, for messages.</param>
    internal static BackupSummary Check(Stream stream, string file, CancellationToken ct)
    {
        try
        {
            using var backup = BackupFile.Open(stream);
            backup.Check(ct);
            return Summary(backup);
        }
        catch (InvalidDataException e)
        {
            throw Unusable(file, e);
        }
    }

    /// <summary>Restores a backup as a cluster of another name, which is unrelated to the old one. Use this to test a backup.</summary>
    /// <inheritdoc cref="RestoreAsync(string, string, RestoreOptions, NodeId, string, string, CancellationToken)"/>
    public static Task<BackupSummary> RestoreAsync(
        string file, string directory, NodeId node, string cluster, string? protocol = null, CancellationToken ct = default) =>
        RestoreAsync(file, directory, new RestoreOptions(), node, cluster, protocol, ct);

    /// <summary>
    /// Makes the data directory of the first node of a new cluster. The node is the only member, so start it, start the others with
    /// <c>paxos.join = on</c>, and add them. Nodes of the old cluster do not take part in the new one.
    /// </summary>
    /// <param name="directory">A directory that is empty or does not exist. It stays as it is if an exception is thrown.</param>
    /// <param name="cluster">A new name for the cluster. It is required, except with <see cref="RestoreOptions.Replace"/>.</param>
    /// <param name="protocol">paxos or raft. Null: the protocol of the old cluster.</param>
    /// <exception cref="ArgumentException">
    /// The call has neither a new name nor <see cref="RestoreOptions.Replace"/>, or both. Or an option is out of range, or a lock in the
    /// backup needs an explicit <see cref="RestoreOptions.Grace"/>.
    /// </exception>
    /// <exception cref="InvalidDataException">The backup is damaged, incomplete, or of a newer version.</exception>
    /// <exception cref="IOException">A file cannot be read or written, the directory is not empty, or memory is short.</exception>
    public static Task<BackupSummary> RestoreAsync(
        string file, string directory, RestoreOptions options, NodeId node, string? cluster = null, string? protocol = null,
        CancellationToken ct = default) =>
        RestoreAsync(Platform.Real, file, directory, options, node, cluster, protocol, ct);

    internal static async Task<BackupSummary> RestoreAsync(
        Platform platform, string file, string directory, RestoreOptions options, NodeId node, string? cluster, string? protocol, CancellationToken ct)
    {
        NewDirectory.Require(directory);
        using var stream = File.OpenRead(file);
        return await RestoreAsync(platform, stream, file, directory, options, node, cluster, protocol, ct).ConfigureAwait(false);
    }

    /// <param name="stream">A stream that can seek.</param>
    /// <param name="file">The name of the backup, for messages.</param>
    internal static async Task<BackupSummary> RestoreAsync(
        Platform platform, Stream stream, string file, string directory, RestoreOptions options, NodeId node, string? cluster,
        string? protocol, CancellationToken ct)
    {
        options.Check(cluster);
        try
        {
            return await CheckAndFillAsync(platform, stream, file, directory, options, node, cluster, protocol, ct).ConfigureAwait(false);
        }
        catch (Exception e) when (MemoryShortage.IsCauseOf(e))
        {
            throw MemoryShortage.Refusal(e);
        }
    }

    private static async Task<BackupSummary> CheckAndFillAsync(
        Platform platform, Stream stream, string file, string directory, RestoreOptions options, NodeId node, string? cluster,
        string? protocol, CancellationToken ct)
    {
        var summary = Check(stream, file, ct);
        using var backup = BackupFile.Open(stream);
        var contents = backup.Contents;
        // The first node holds all registers in memory, where they are no smaller than in a snapshot.
        var registers = Enumerable.Range(0, contents.RegisterGroups.Groups).Select(Registers.RegisterGroups.NameOf);
        if (registers.Sum(group => backup.BytesOf(group.ToString())) > MemoryShortage.HeapBytes)
            throw MemoryShortage.Refusal();
        var old = StateOf(backup, file);
        var members = old.Configurations.LastOrDefault()?.Configuration;
        var (name, id) = options.Identify(cluster, contents.Cluster, backup.ClusterId ?? members?.ClusterId ?? 0, platform.Random);
        if (options.Grace is null && contents.Groups.Contains(LeaseGroup.Name))
        {
            using var leases = backup.OpenGroup(LeaseGroup.Name);
            OldLocks.CheckDefaultGrace(leases, entries: []);
        }
        var succession = options.After(old.Succession, platform.Time);
        var start = new ClusterStart(name, node, protocol ?? contents.Protocol, contents.RegisterGroups, succession, members)
        {
            Retired = backup.Retired,
            ClusterId = id,
        };
        await NewDirectory.FillAsync(
            directory,
            async unfinished =>
            {
                await Task.Run(() => WriteGroups(backup, unfinished, name, platform.Time, ct), ct).ConfigureAwait(false);
                if (backup.Shapes.Length > 0)
                    ShapesFile.Write(unfinished, backup.Shapes);
                await NewCluster.FormAsync(platform, unfinished, start, backup.ReadDecisions(), ct).ConfigureAwait(false);
            }).ConfigureAwait(false);
        return summary;
    }

    private static void WriteGroups(BackupFile backup, string directory, string cluster, TimeProvider time, CancellationToken ct)
    {
        var snapshots = Path.Combine(directory, DataDirectory.Snapshots);
        new DurableFile().CreateDirectory(snapshots);
        foreach (var group in backup.Contents.Groups)
        {
            ct.ThrowIfCancellationRequested();
            using var snapshot = backup.OpenGroup(group);
            using var files = new SnapshotFiles(snapshots, cluster, new GroupId(group), SnapshotFiles.FromBackup, time);
            files.Write(snapshot.Header.Slot, new RenewedSnapshot(snapshot, SnapshotFiles.BallotOfBackup));
        }
    }

    private static ReplicaState StateOf(BackupFile backup, string file)
    {
        try
        {
            using var snapshot = backup.OpenGroup(GroupId.Default.ToString());
            return ReplicaSnapshot.ReadState(snapshot);
        }
        catch (InvalidDataException e)
        {
            throw Unusable(file, e);
        }
    }

    private static BackupSummary Summary(BackupFile backup) =>
        new(backup.Contents.Cluster, backup.Contents.Groups.Count, backup.Contents.Decisions)
        {
            OmittedGroups = new([.. backup.Omitted]),
            IsPossiblyIncomplete = backup.IsPossiblyIncomplete,
        };

    private static InvalidDataException Unusable(string file, InvalidDataException e) =>
        new($"The backup {file} cannot be used: {e.Message.TrimEnd('.')}. Nothing was changed.", e);
}

/// <param name="Cluster">The name of the cluster that was copied.</param>
/// <param name="Groups">The number of replicated logs, with one for the registers and one for each state machine.</param>
/// <param name="Decisions">The number of decisions.</param>
public sealed record BackupSummary(string Cluster, int Groups, int Decisions)
{
    /// <summary>The groups that are missing, because they were pending or no longer hosted, or because a last copy lacked them.</summary>
    public EquatableArray<string> OmittedGroups { get; init; }

    /// <summary>True if <see cref="PaxosExtension.BackupLastCopyAsync"/> wrote the backup. It may then lack acknowledged writes.</summary>
    public bool IsPossiblyIncomplete { get; init; }
}
