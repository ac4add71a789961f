using Akka.Event;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Actors.Storage;

namespace Paxos.Actors.Node;

/// <summary>Tries a write of the size of a large record if the disk seems to have no room for one.</summary>
/// <remarks>
/// A small write still succeeds in space that the node's files have reserved. The measurement alone proves nothing either, because some
/// file systems report no free space while they take writes.
/// </remarks>
internal sealed class FreeSpaceTest(NodeContext node, DataDirectory directory, ILoggingAdapter log)
{
    private const string Writer = StorageHealth.StoreDisk;
    private const string FileName = "write-test";
    private const int TestBytes = 1024 * 1024;

    /// <summary>Call this regularly, on a thread that may wait for the disk.</summary>
    public void Run()
    {
        var (disk, health) = (node.Board.Disk, node.Board.Storage);
        if (disk.RoomBytes + disk.Bytes < TestBytes && FindFullFolder() is { } folder)
            health.OnWriteFailed(Writer, $"The disk of {folder} is full, so this node's votes may fail. Free some space.", log);
        else
            health.OnWritten(Writer, log);
    }

    private string? FindFullFolder()
    {
        // The free space is measured at the store, which may be a link to another disk.
        var folder = Path.GetDirectoryName(RealPath.Of(directory.StoreFile))!;
        var path = Path.Combine(folder, FileName);
        try
        {
            using var file = PrivateFiles.Open(path, FileMode.Create);
            file.Write(new byte[TestBytes]);
            file.Flush();
            FileSync.Sync(file.SafeFileHandle, path);
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return StorageFault.IsDiskFull(e) ? folder : null;
        }
        finally
        {
            CleanUp.Try(() => File.Delete(path));
        }
    }
}
