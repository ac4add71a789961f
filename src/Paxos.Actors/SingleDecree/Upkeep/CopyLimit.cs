using Akka.Event;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.SingleDecree;

/// <summary>
/// Keeps the learner from filling its disk with decisions that were made without this node. A call is refused only if no quorum has
/// room, so each node must stop by itself.
/// </summary>
internal sealed class CopyLimit(GroupContext group, ILoggingAdapter log)
{
    private const string NoRoom = $"Copying decisions to this node is paused, because its disk has no room. {DiskReserve.WayOut}";

    // No decision can be retired before the migration has ended.
    private const string NoRoomToMigrate = $"The migration of the decisions waits, because the disk has no room. {DiskReserve.MoreRoom}";

    private long excessBytes;

    // The average size of a row in the last sample.
    private double rowBytes;

    /// <summary>Beyond its limit, a voter still takes a small rest, because each change of the members needs that.</summary>
    public bool HasRoom => !IsReached || (NeedsAll && excessBytes <= Disk.RestBytes);

    /// <summary>Why the last page was not stored, or null.</summary>
    public string? Wait { get; private set; } = group.Node.Board.Decisions.Store.CopyWait;

    private DiskReserve Disk => group.Node.Board.Disk;

    private bool NeedsAll =>
        group.Configuration.IndexOfVoter(group.Node.Self.Id) >= 0 || group.Configuration.Joining.Contains(group.Node.Self.Id);

    // A voter may use half of its reserve, so that a volume of the same size can replace one that has reached the reserve.
    private bool IsReached => Disk.RoomBytes <= (NeedsAll ? -Disk.Bytes / 2 : 0);

    /// <summary>Returns true if a page of another store may be stored. If not, the log and the status say so.</summary>
    /// <param name="count">The number of rows in this node's store.</param>
    public bool AdmitsPage(Rows page, ulong count)
    {
        // A page of names has no sizes, so it must not end a wait that the sizes of an earlier page have begun.
        if (page.Names.Count == 0 || Wait is null)
            rowBytes = page.Items.Count == 0 ? 0 : page.Items.Average(row => row.Bytes);
        // An estimate: all stores have about the same rows, and the page is a sample of them.
        return Admits(((double)page.State.Count - count) * rowBytes);
    }

    /// <summary>Returns true if more rows may be stored. If not, the log and the status say so.</summary>
    /// <param name="missingBytes">The estimated size of all rows that the store lacks.</param>
    public bool Admits(double missingBytes)
    {
        Disk.Measure(log);
        // The count of the excess begins anew at each start, so a node that is far behind must not use it.
        var fits = HasRoom && (!IsReached || missingBytes <= Disk.RestBytes);
        Wait = fits ? null : group.Node.Board.Decisions.IsMigrating ? NoRoomToMigrate : NoRoom;
        Disk.SetCopyWait(Wait, log);
        return fits;
    }

    /// <summary>Counts the rows that a page or a commit has added to the store.</summary>
    public void Count(long bytes) => excessBytes = IsReached ? excessBytes + bytes : 0;
}
