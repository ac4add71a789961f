using System.Text;
using Paxos.Protocol;

namespace Paxos.Actors.Storage;

/// <summary>Moves the data of a removed or replaced node into a subfolder of its data directory, so that the node starts empty.</summary>
/// <remarks>
/// The running node writes a marker, and the next start moves the files. The marker is deleted last, so a start after a crash finishes the
/// move. Nothing else is deleted, and the folder is a data directory that <c>paxos doctor</c> and <c>paxos recover</c> can read.
/// </remarks>
internal sealed class SetAside(string directory, DurableFile files)
{
    private const string MarkerName = "set-aside";

    // The identity is first, so that no version starts with a part of the data.
    private static readonly string[] Patterns =
    [
        DataDirectory.IdentityName, $"{DataDirectory.StoreName}*", DataDirectory.Snapshots, DurableEndFile.Name, ProtocolsFile.Name,
        RegisterGroupsFile.Name, AssumedSettingsFile.Name, OldCopyMark.Name, JournalEnds.Name, DataDirectory.LeftDatabaseName,
        PeerStoresFile.Name, ShapesFile.Name, DataDirectory.Segments,
        $"{DataDirectory.JournalName}-*", DataDirectory.JournalName,
    ];

    private readonly string marker = Path.Combine(directory, MarkerName);

    public bool IsPending => File.Exists(marker);

    /// <summary>False if a part of the data is elsewhere: in a database, behind a link, or on another mount.</summary>
    public bool IsPossible => File.Exists(Path.Combine(directory, DataDirectory.JournalName)) && LinkedPart.In(directory).Count == 0
        && !Directory.GetLogicalDrives().Any(mount => Path.GetDirectoryName(mount) == RealPath.Of(directory));

    public string FolderOf(Incarnation incarnation) => Path.Combine(directory, $"replaced-{incarnation}");

    public void Request(Incarnation incarnation) => files.Replace(marker, Encoding.UTF8.GetBytes($"{incarnation}\n"));

    /// <summary>Does what <see cref="Request"/> has asked for. The caller holds the lock of the directory.</summary>
    /// <exception cref="IOException">The marker is damaged, or a file cannot be moved.</exception>
    public void Finish()
    {
        if (!IsPending)
            return;
        if (!Incarnation.TryParse(File.ReadAllText(marker).Trim(), out var incarnation))
            throw new IOException($"{marker} is damaged. Delete it.");
        // An operator may have put other data here since.
        var identity = Path.Combine(directory, DataDirectory.IdentityName);
        if (!File.Exists(identity) || IdentityFile.Decode(File.ReadAllBytes(identity))?.Identity.Incarnation == incarnation)
            MoveTo(FolderOf(incarnation));
        File.Delete(marker);
        files.SyncDirectory(directory);
    }

    private void MoveTo(string folder)
    {
        // An operator may have copied the data back.
        if (File.Exists(Path.Combine(directory, Patterns[0])) && File.Exists(Path.Combine(folder, Patterns[0])))
            Directory.Move(folder, Enumerable.InfiniteSequence(1, 1).Select(copy => $"{folder}-{copy}").First(name => !Path.Exists(name)));
        files.CreateDirectory(folder);
        foreach (var pattern in Patterns)
        {
            // Directory.Move renames files too, and never overwrites.
            foreach (var entry in Directory.GetFileSystemEntries(directory, pattern))
                Directory.Move(entry, Path.Combine(folder, Path.GetFileName(entry)));
            files.SyncDirectory(folder);
            files.SyncDirectory(directory);
        }
    }
}
