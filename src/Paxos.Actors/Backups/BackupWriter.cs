using System.IO.Compression;
using Paxos.Actors.Decisions;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Paxos.Actors.Settings;
using Paxos.Actors.SingleDecree;
using Paxos.Actors.State;
using Paxos.Actors.StateMachines;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;

namespace Paxos.Actors.Backups;

/// <summary>
/// Writes the state of all groups and all decisions into one ZIP archive, while the cluster goes on. Each group is copied as it is at one
/// moment after the call, so the copy has everything that was acknowledged before the call. The decisions come last, so the copy also has
/// each decision that was acknowledged before one of its writes began.
/// </summary>
internal sealed class BackupWriter(PaxosSettings settings, BackupScope scope, RecordedShapes shapes)
{
    /// <summary>Returns the groups that the backup omits.</summary>
    /// <param name="destination">Gets nothing if the cluster cannot be read, or if the backup would not be whole.</param>
    public async Task<List<string>> WriteAsync(AllDecisions all, Stream destination, CancellationToken ct)
    {
        var copies = await Task.WhenAll(scope.Readable.Select(group => FreezeAsync(group, ct))).ConfigureAwait(false);
        return await WriteAsync(copies, all, isComplete: true, destination, ct).ConfigureAwait(false);
    }

    /// <summary>Writes what this node has, without a quorum. A group whose replica was not running is omitted.</summary>
    /// <exception cref="NotAppliedException">The node has no replica of the first group.</exception>
    public async Task WriteAsync(LastCopy last, Stream destination, CancellationToken ct)
    {
        await last.Complete.WaitAsync(ct).ConfigureAwait(false);
        var copies = new List<FrozenState>();
        foreach (var group in scope.Open.Select(log => log.Group))
        {
            if (last.Freeze(group) is var (slot, view) && slot > 0)
                copies.Add(new FrozenState(group, slot, view, GroupRoster.Empty, shapes.Of(group.ToString())?.Recorded));
            else if (group == GroupId.Default)
                throw new NotAppliedException(
                    NotAppliedReason.NotMember, "This node had not read its log when it lost its files. Ask another node.");
        }
        var all = new AllDecisions(DecisionsAsync(), () => last.Retired);
        await WriteAsync(copies, all, isComplete: false, destination, ct).ConfigureAwait(false);

        async IAsyncEnumerable<Decision.Decided> DecisionsAsync()
        {
            foreach (var row in last.Decisions())
                yield return new Decision.Decided(row.Name, row.Value.ToString());
        }
    }

    private async Task<List<string>> WriteAsync(
        IReadOnlyList<FrozenState> copies, AllDecisions all, bool isComplete, Stream destination, CancellationToken ct)
    {
        var decisions = all.Items.GetAsyncEnumerator(ct);
        await using var disposal = decisions.ConfigureAwait(false);
        var hasAny = await decisions.MoveNextAsync().ConfigureAwait(false);
        var omitted = scope.Omitted(copies.Select(copy => copy.Group));
        if (isComplete)
            scope.RequireWhole(omitted, copies[0].Roster);
        // State machines write synchronously.
        await Task.Run(
            async () =>
            {
                using var archive = new ZipArchive(destination, ZipArchiveMode.Create, leaveOpen: true);
                foreach (var copy in copies)
                    Write(archive, copy, ct);
                var contents = new BackupContents(
                    settings.Cluster,
                    settings.ProtocolOf(GroupId.Default),
                    settings.KeyLayout,
                    [.. copies.Select(copy => copy.Group.ToString())],
                    await WriteAsync(archive, decisions, hasAny, ct).ConfigureAwait(false));
                if (all.Retired() is { IsEmpty: false } retired)
                {
                    Write(archive, BackupContents.RetiredEntry, retired.Encode().Span, ct);
                    contents = contents with { HasRanges = true };
                }
                var records = copies.Where(copy => copy.Shapes is not null).ToDictionary(copy => $"{copy.Group}", copy => copy.Shapes!);
                if (records.Count > 0)
                    Write(archive, BackupContents.ShapesEntry, ShapeRecord.Encode(records), ct);
                if (omitted.Count > 0)
                {
                    using var list = archive.CreateEntry(BackupContents.OmittedEntry, CompressionLevel.NoCompression).Open();
                    list.Write(BackupContents.EncodeOmitted(omitted));
                }
                if (!isComplete)
                {
                    using var mark = archive.CreateEntry(BackupContents.IncompleteEntry, CompressionLevel.NoCompression).Open();
                    mark.Write(ChecksummedText.Encode($"Warning: {BackupContents.IncompleteWarning}\n"));
                }
                if (scope.Open[0].State.InForce?.Configuration.ClusterId is > 0 and var id)
                {
                    using var lineage = archive.CreateEntry(BackupContents.LineageEntry, CompressionLevel.NoCompression).Open();
                    lineage.Write(BackupContents.EncodeLineage(id));
                }
                using var entry = archive.CreateEntry(BackupContents.Entry, CompressionLevel.NoCompression).Open();
                entry.Write(contents.Encode());
            },
            ct).ConfigureAwait(false);
        return omitted;
    }

    private async Task<FrozenState> FreezeAsync(LogGroup group, CancellationToken ct)
    {
        var freeze = new FreezeQuestion(group.Group, shapes);
        (await group.ClientAsync(ct).ConfigureAwait(false)).Tell(new LogRead(freeze, IsLocal: false), Akka.Actor.ActorRefs.NoSender);
        using var ending = group.Ended.Register(() => freeze.Fail(NodeEnd.Unanswered()));
        return await freeze.Answered.WaitAsync(ct).ConfigureAwait(false);
    }

    private void Write(ZipArchive archive, FrozenState copy, CancellationToken ct)
    {
        using var entry = archive.CreateEntry(BackupContents.EntryOf(copy.Group.ToString()), CompressionLevel.Fastest).Open();
        using var writer = Checksummed(entry, copy.Group, copy.Slot, ct);
        copy.View.Write(writer);
        writer.Complete();
    }

    private void Write(ZipArchive archive, string name, ReadOnlySpan<byte> bytes, CancellationToken ct)
    {
        using var entry = archive.CreateEntry(name, CompressionLevel.Fastest).Open();
        using var writer = Checksummed(entry, GroupId.Default, slot: 0, ct);
        writer.Write(bytes);
        writer.Complete();
    }

    /// <summary>Returns the number of decisions.</summary>
    private async Task<int> WriteAsync(
        ZipArchive archive, IAsyncEnumerator<Decision.Decided> decisions, bool hasCurrent, CancellationToken ct)
    {
        using var entry = archive.CreateEntry(BackupContents.DecisionsEntry, CompressionLevel.Fastest).Open();
        using var writer = Checksummed(entry, GroupId.Default, slot: 0, ct);
        var frame = new CanonicalWriter();
        var count = 0;
        for (; hasCurrent; hasCurrent = await decisions.MoveNextAsync().ConfigureAwait(false), count++)
        {
            frame.Text(decisions.Current.Name);
            frame.Text(decisions.Current.Value);
            SnapshotFrames.Write(writer, frame);
        }
        writer.Complete();
        return count;
    }

    // All entries have the format of a snapshot file, because its checksums find every change.
    private SnapshotWriter Checksummed(Stream entry, GroupId group, ulong slot, CancellationToken ct) =>
        new(entry, new SnapshotHeader(settings.Cluster, group, settings.Node, slot), sync: () => { }, ct);

    private sealed record FrozenState(GroupId Group, ulong Slot, ISnapshotView View, GroupRoster Roster, ShapeRecord? Shapes);

    private sealed class FreezeQuestion(GroupId group, RecordedShapes shapes) : AwaitedQuestion<FrozenState>
    {
        // The shapes are read at the same moment as the state, so that both belong to the same version of the machine.
        protected override FrozenState Answer(Replica replica) =>
            new(group, replica.AppliedSlot, replica.Freeze(), replica.Roster, shapes.Of(group.ToString())?.Recorded);
    }
}
