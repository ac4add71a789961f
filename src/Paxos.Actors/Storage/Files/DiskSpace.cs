namespace Paxos.Actors.Storage;

/// <summary>The size of a volume, and the part of it that this user may still fill.</summary>
internal readonly record struct DiskSpace(long FreeBytes, long TotalBytes)
{
    /// <summary>Returns null if the file system does not tell.</summary>
    public static DiskSpace? Of(string directory)
    {
        if (IVirtualDisk.Find?.Invoke(directory) is { } disk)
            return disk.Space;
        try
        {
            var drive = new DriveInfo(directory);
            return drive.TotalSize is > 0 and var total ? new DiskSpace(drive.AvailableFreeSpace, total) : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return null;
        }
    }
}
