using Paxos.Actors.Backups;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Leases;
using Paxos.Actors.Platforms;
using Paxos.Actors.Registers;
using Paxos.Actors.Roles;
using Paxos.Actors.StateMachines;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;

namespace Paxos.Actors.Offline;

/// <summary>Begins a new cluster with what one node of an old cluster has on its disk, when the majority of the disks is lost.</summary>
/// <remarks>
/// The logs of the new cluster begin with a snapshot and the entries after it, so the nodes of an app apply them with their own state
/// machines.
/// </remarks>
internal static class ClusterRecovery
{
    /// <summary>Returns what the new cluster has.</summary>
    /// <param name="survivor">The data directory of the old node. It does not change.</param>
    /// <param name="directory">The data directory of the new node. It does not exist or is empty, and stays so if an exception is thrown.</param>
    /// <param name="node">The name of the new cluster's first node. Null: the name of the old node.</param>
    /// <param name="cluster">A new name for the cluster. It is required, except with <see cref="RestoreOptions.Replace"/>.</param>
    /// <param name="isPartial">True: go on without the parts that are damaged.</param>
    /// <param name="leavesUndecided">True: the <see cref="OfflineNode.UnsureDecisions"/> are left out.</param>
    /// <param name="database">The journal of the old node, if it is in a database. It does not change.</param>
    /// <param name="platform">Null: the real one.</param>
    /// <exception cref="ArgumentException">The options or the name do not fit the old data.</exception>
    /// <exception cref="PaxosConfigurationException">The directory of the old node cannot be used.</exception>
    /// <exception cref="InvalidDataException">A part of the old node's data is damaged.</exception>
    /// <exception cref="IOException">A file cannot be read or written, or the new directory is not empty.</exception>
    public static async Task<OfflineNode> RunAsync(
        string survivor,
        string directory,
        NodeId? node = null,
        string? cluster = null,
        bool isPartial = false,
        RestoreOptions? options = null,
        Platform? platform = null,
        bool leavesUndecided = false,
        JournalDatabase? database = null,
        CancellationToken ct = default)
    {
        options ??= new RestoreOptions();
        options.Check(cluster);
        if (IsInside(directory, survivor))
            throw new IOException($"{directory} is inside the directory of the old node, which must stay as it is. Choose another directory.");
        platform ??= Platform.Real;
        OfflineNode? recovered = null;
        await NewDirectory.FillAsync(directory, async unfinished =>
        {
            var scratch = Path.Combine(unfinished, NewDirectory.Scratch);
            PrivateFiles.CreateDirectory(scratch);
            using var old = OfflineNode.Open(survivor, scratch, database, usesStops: true);
            if (!isPartial && old.IsJournalElsewhere)
            {
                throw new InvalidDataException(
                    $"Node {old.Identity.Node} keeps its journal elsewhere, for example in PostgreSQL. Add --config with the node's "
                    + "settings. Only if that journal is lost, add --partial, which keeps the snapshots and the stored decisions.");
            }
            if (!isPartial && old.Problems.Any(problem => problem.Loses is not null))
                throw new InvalidDataException(TextOfDamage(old));
            recovered = old;
            var (name, id) = options.Identify(cluster, old.Identity.Cluster, old.Members?.ClusterId ?? 0, platform.Random);
            if (options.Grace is null && old.Logs.FirstOrDefault(log => log.Group.ToString() == LeaseGroup.Name) is { } leases)
            {
                using var snapshot = leases.Snapshot is { Path: var path } ? new SnapshotReader(SnapshotFiles.Open(path)) : null;
                OldLocks.CheckDefaultGrace(snapshot, leases.Entries);
            }
            var (first, succession) = (node ?? old.Identity.Node, options.After(old.Succession, platform.Time));
            var start = new ClusterStart(name, first, old.ProtocolName, old.RegisterGroups, succession, old.Members)
            {
                ClusterId = id,
                Retired = old.Decisions?.Store.Retired ?? default,
            };
            CopyAssumedSettings(survivor, unfinished);
            if (old.Shapes.Records.Count > 0)
                ShapesFile.Write(unfinished, ShapeRecord.Encode(old.Shapes.Records));
            await Task.Run(() => Write(platform, old, unfinished, start, ct), ct).ConfigureAwait(false);
            var decisions = old.Decisions?.Read(withOpen: !leavesUndecided || old.UnsureDecisions.Count == 0) ?? [];
            await NewCluster.FormAsync(platform, unfinished, start, decisions, ct).ConfigureAwait(false);
            Directory.Delete(scratch, recursive: true);
        }).ConfigureAwait(false);
        return recovered!;
    }

    private static void Write(Platform platform, OfflineNode old, string directory, ClusterStart start, CancellationToken ct)
    {
        var (cluster, node) = (start.Cluster, start.Node);
        Identity identity;
        string journal;
        using (var data = DataDirectory.Open(
            directory, cluster, node, bootstrap: true, registerGroups: old.RegisterGroups, protocols: ProtocolsOf(old), isBeingFilled: true, platform: platform))
        {
            (identity, journal) = (data.Identity, data.JournalFile);
        }
        using var records = new NewJournal(journal, platform);
        foreach (var log in old.Logs)
        {
            ct.ThrowIfCancellationRequested();
            if (log.Snapshot is { } snapshot)
                Copy(snapshot, Path.Combine(directory, DataDirectory.Snapshots), cluster, platform.Time);
            var first = new Configuration(Configuration.FirstEpoch, [identity.Member], [])
            {
                Succession = start.Succession,
                ClusterId = start.ClusterId,
                HasStore = true,
            };
            var protocol = log.Protocol;
            var events = protocol.Begin(log.Snapshot?.Slot ?? 0, log.Snapshot?.State!.Ballot ?? Ballot.None, first, Entries(log, old.Members, first));
            records.Write(PersistenceId.Of(cluster, log.Group.ToString(), identity.Member, RoleNames.OfLog(protocol.Storing)), events);
        }
    }

    private static void CopyAssumedSettings(string survivor, string directory)
    {
        var file = Path.Combine(survivor, AssumedSettingsFile.Name);
        if (File.Exists(file) && !AssumedSettingsFile.IsDamaged(survivor))
            new DurableFile().Replace(Path.Combine(directory, AssumedSettingsFile.Name), File.ReadAllBytes(file));
    }

    private static void Copy(OfflineSnapshot snapshot, string directory, string cluster, TimeProvider time)
    {
        using var old = new SnapshotReader(SnapshotFiles.Open(snapshot.Path));
        using var files = new SnapshotFiles(directory, cluster, snapshot.Group, SnapshotFiles.FromBackup, time);
        files.Write(snapshot.Slot, new RenewedSnapshot(old, at: null));
    }

    // The new cluster has its own members, so it gets none of the old configurations. Its ballots are higher than all of these.
    private static IEnumerable<StoredEntry> Entries(OfflineLog log, Configuration? members, Configuration first)
    {
        // The log may have no ballot of its own, and the journal rejects a ballot without a node id.
        var ballot = Max(log.Snapshot?.State!.Ballot ?? Ballot.None, new Ballot(SnapshotFiles.BallotOfBackup.Round, first.Voters[0].Id));
        foreach (var (slot, accepted, entry) in log.Entries)
        {
            ballot = Max(ballot, accepted);
            if (entry.Kind == EntryKind.Batch)
                ballot = Max(ballot, Batch.Decode(entry.Value).Ballot);
            yield return new StoredEntry(slot, ballot, entry.Kind == EntryKind.Configuration ? Entry.NoOp : entry);
        }
        yield return new StoredEntry(log.Through + 1, ballot, Entry.Of(first.After(members)));
    }

    // All groups of the registers have the same protocol.
    private static Dictionary<string, string> ProtocolsOf(OfflineNode old)
    {
        var protocols = old.Logs.Where(log => !RegisterGroups.IsOne(log.Group.ToString()))
            .ToDictionary(log => log.Group.ToString(), log => log.ProtocolName);
        protocols[GroupId.Default.ToString()] = old.ProtocolName;
        return protocols;
    }

    private static bool IsInside(string path, string directory) =>
        Path.GetRelativePath(RealPath.Of(directory), RealPath.Of(path)) is var relative
        && relative.Split(Path.DirectorySeparatorChar)[0] != ".."
        && !Path.IsPathRooted(relative);

    private static Ballot Max(Ballot one, Ballot other) => one > other ? one : other;

    private static string TextOfDamage(OfflineNode old) =>
        $"The data of node {old.Identity.Node} is damaged:\n{string.Join('\n', old.Problems.Where(problem => problem.Loses is not null).Select(problem => $"- {problem.What} A new cluster would lack {problem.Loses}."))}\n"
        + "If another node's data directory is left, try that one. To begin a new cluster with the intact part, add --partial.";
}
