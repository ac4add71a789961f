using System.Globalization;
using Akka.Event;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Actors.Storage;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.SingleDecree;

/// <summary>Scrubs, sweeps and rewrites the store in the learner's turns, and tells the operator about its damage.</summary>
internal sealed class StoreUpkeep(NodeContext node, ChosenStore store, ILoggingAdapter log) : IDisposable
{
    // An idle store commits the position of the scrub after this many bytes, so that frequent restarts do not keep it from the end.
    private const long SaveAfterBytes = 64 * 1024 * 1024;

    private static readonly TimeSpan CheckRoomAfter = TimeSpan.FromSeconds(1);

    private PacedScrub? scrub;
    private IEnumerator<bool>? rewrite;
    private IEnumerator<bool>? sweep;
    private bool hasScrubbed;
    private bool hasPacked;

    // Outlives a sweep that a rewrite cuts off, because the next one may find nothing left to erase.
    private bool hasErased;

    // Not stored, because a sweep that finds nothing is short.
    private RetiredRanges swept;

    private DiskReserve Disk => node.Board.Disk;

    /// <summary>Takes one step of the scrub, and returns the time until the next one.</summary>
    public TimeSpan Scrub()
    {
        if (store.Damage is not null)
            return PacedScrub.FirstDelay;
        scrub ??= new PacedScrub(Pass(), node.Settings.Scrub, node.Board.Reported.Damage.ScrubbedBytes);
        try
        {
            store.Tables.DropCache();
            var delay = scrub.Step();
            if (scrub.HasEnded)
                EndScrub();
            return delay;
        }
        catch (Exception e) when (SqliteFiles.IsDamage(e) || e is RewriteNeededException)
        {
            store.NeedRewrite(e.Message);
            return PacedScrub.FirstDelay;
        }
    }

    public bool NeedsSweep(RetiredRanges marked) => swept != marked || (!hasPacked && !marked.IsEmpty);

    /// <summary>Takes one step towards a store without the rows of these ranges.</summary>
    public void Sweep(RetiredRanges marked)
    {
        var (vacant, hasEnded) = (store.State.Vacant, false);
        try
        {
            sweep ??= SweepAll(marked).GetEnumerator();
            hasEnded = !sweep.MoveNext();
        }
        catch (Exception e) when (SqliteFiles.IsDamage(e) || e is RewriteNeededException)
        {
            store.NeedRewrite(e.Message);
        }
        hasErased |= store.State.Vacant > vacant;
        if (!hasEnded)
            return;
        if (hasErased)
            log.Info("The sweep of retired decisions has ended. Decisions in this node's store: {0}.", store.State.Count);
        (sweep, hasErased) = (null, false);
    }

    /// <summary>Takes one step of the rewrite, and returns the time until the next one.</summary>
    public TimeSpan Rewrite()
    {
        EndScrub();
        (sweep, swept) = (null, default);
        if (rewrite is null)
        {
            var next = new StoreRewrite(store);
            var fits = Disk.Fits(next.Bytes);
            if (!fits && !Disk.AwaitsRoom)
                log.Warning("{0}", NoRoom());
            Disk.AwaitsRoom = !fits;
            if (!fits)
                return CheckRoomAfter;
            rewrite = next.Steps().GetEnumerator();
        }
        if (!rewrite.MoveNext())
            rewrite = null;
        return TimeSpan.Zero;
    }

    /// <summary>Updates the status, and returns the damage with its remedy, or null. Call it after each turn of the learner.</summary>
    public string? Report()
    {
        if (store.Damage is null && !store.State.Retired.IsEmpty)
            Disk.ReusableBytes = store.Tables.FreeBytes;
        if (store.Damage is null)
            store.Tables.KeepLogShort(IsDiskTight());
        var notice = store.Damage is null ? OfHoles(store.Holes)
            : Disk.AwaitsRoom ? NoRoom()
            : $"{Damaged()} The node is rewriting the file. Meanwhile it stores no new decisions.";
        if (notice is null)
            node.Board.Reported.Damage.OnRepaired(store.Path, log);
        else
            node.Board.Reported.Damage.Report(store.Path, notice, log);
        return notice;
    }

    public void Dispose()
    {
        EndScrub();
        sweep?.Dispose();
        rewrite?.Dispose();
        Disk.AwaitsRoom = false;
    }

    // A node that resumes its pass reads the first part too, because the file may have changed while the node was down.
    private IEnumerable<long> Pass()
    {
        var (passes, unsaved) = (!hasScrubbed && store.ScrubbedThrough > 0 ? 2 : 1, 0L);
        hasScrubbed = true;
        foreach (var bytes in Enumerable.Range(0, passes).SelectMany(_ => StoreScrub.Pass(store)))
        {
            if ((unsaved += bytes) >= SaveAfterBytes && Disk.HasRoom(node.Self.Id))
            {
                store.Append([], store.State);
                unsaved = 0;
            }
            yield return bytes;
        }
    }

    private IEnumerable<bool> SweepAll(RetiredRanges marked)
    {
        var added = RetiredRanges.Of(marked.Except(swept));
        foreach (var step in new StoreSweep(store, added) { IsDiskTight = IsDiskTight }.Steps())
            yield return step;
        // Format 2 has left gaps that need more room than their rows did.
        if (!hasPacked)
        {
            foreach (var step in new StoreSweep(store, marked) { IsDiskTight = IsDiskTight }.PackSteps())
                yield return step;
            hasPacked = true;
        }
        swept = marked;
    }

    // The write-ahead log cannot use the store's free pages.
    private bool IsDiskTight() => Disk.RoomBytes - Disk.ReusableBytes <= Disk.Bytes / 2;

    private void EndScrub()
    {
        scrub?.Dispose();
        scrub = null;
    }

    private string Damaged() => $"The file {store.Path} is damaged: {store.Damage!.TrimEnd('.')}.";

    private string NoRoom() => string.Create(
        CultureInfo.InvariantCulture,
        $"{Damaged()} The node stores no new decisions until it has rewritten the file, and that needs "
        + $"{new StoreRewrite(store).Bytes + (Disk.Bytes / 2)} "
        + $"bytes of free space. Free some space. {StorageFault.OrReplace}");

    private string? OfHoles(IReadOnlyList<string> holes) => holes.Count == 0
        ? null
        : $"The file {store.Path} is damaged: it has lost the value of the decision "
            + $"'{holes[0]}'{(holes.Count > 1 ? ", and of others" : "")}. "
            + "The node asks the other members for it. If this lasts, start the members that are down. If no disk has the value any more, "
            + "give up the name with 'paxos retire NAME --force', or begin a new cluster without that decision, with "
            + "'paxos recover --partial'. 'paxos retire' also deletes all names that begin with 'NAME/', so try it with --dry-run first. "
            + "You can also restore a backup, but that loses all writes and decisions since the backup.";
}
