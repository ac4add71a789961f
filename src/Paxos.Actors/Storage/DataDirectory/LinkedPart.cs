using System.Text;
using Paxos.Actors.Exceptions;

namespace Paxos.Actors.Storage;

/// <summary>
/// A part of a data directory that is a symbolic link, for example to another disk. A copy of the directory has the same link.
/// </summary>
/// <remarks>
/// Invariant: only one data directory writes to the target. A file at the target names that directory, and is locked while it is in use.
/// The owner keeps the target as long as it has an identity and the link, so a directory that was moved takes over, and a copy does not.
/// </remarks>
internal sealed class LinkedPart
{
    public const string OwnerExtension = ".owner";

    private static readonly string[] Names =
        [DataDirectory.JournalName, DataDirectory.StoreName, DataDirectory.Segments, DataDirectory.Snapshots];

    private readonly string directory;
    private readonly string link;
    private readonly string target;
    private readonly string ownerFile;

    private LinkedPart(string directory, string name)
    {
        (this.directory, Name) = (RealPath.Of(directory), name);
        link = Path.Combine(directory, name);
        target = RealPath.Of(link);
        ownerFile = (Directory.Exists(target) ? Path.Combine(target, name) : target) + OwnerExtension;
    }

    public string Name { get; }

    public string WayOut =>
        "If this directory is a copy, stop the node, and copy its directory again, because an earlier copy lacks the later writes. "
        + $"Then replace the link {link} with a copy of its target"
        + (Directory.Exists(target) ? ". " : $", and copy {target}-wal to {link}-wal if it exists. ")
        + "If the new copy is meant to replace the other directory, keep the link instead, and rename the file "
        + $"'{DataDirectory.IdentityName}' in the other directory.";

    /// <summary>Leaves out links that lead nowhere.</summary>
    public static List<LinkedPart> In(string directory) =>
    [
        .. Names.Where(name => new FileInfo(Path.Combine(directory, name)).LinkTarget is not null)
            .Select(name => new LinkedPart(directory, name))
            .Where(part => Path.Exists(part.target)),
    ];

    /// <summary>Locks the target without a change to any file. Returns null if no directory has taken the target yet.</summary>
    /// <exception cref="PaxosConfigurationException">The target is in use.</exception>
    public FileStream? Hold() =>
        File.Exists(ownerFile) ? Locked(() => new FileStream(ownerFile, FileMode.Open, FileAccess.Read, FileShare.None)) : null;

    /// <summary>Returns a sentence that names the other directory to which the target belongs, or null if there is none.</summary>
    /// <param name="held">From <see cref="Hold"/>.</param>
    public string? Conflict(FileStream? held) =>
        new[] { Recorded(held), Path.GetDirectoryName(target) }.FirstOrDefault(IsRival) is { } owner
        ? $"{link} is a link to {target}, which belongs to the data directory {owner}."
        : null;

    /// <summary>Locks the target, and makes this directory its owner.</summary>
    /// <exception cref="PaxosConfigurationException">The target is in use, or belongs to another directory.</exception>
    public FileStream Take()
    {
        var file = Locked(() => PrivateFiles.Open(ownerFile, FileMode.OpenOrCreate, FileShare.None));
        try
        {
            Refuse(file);
            if (Recorded(file) != directory)
            {
                // In place, because the lock is on this file. A torn name is no directory, so the next start writes it again.
                var name = Encoding.UTF8.GetBytes(directory + '\n');
                file.Position = 0;
                file.Write(name);
                file.SetLength(name.Length);
                new DurableFile().SyncNew(file);
            }
            return file;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <exception cref="PaxosConfigurationException">The target belongs to another directory.</exception>
    public void Refuse(FileStream? held)
    {
        if (Conflict(held) is { } conflict)
            throw new PaxosConfigurationException($"{conflict} Two directories that write there would destroy the data. {WayOut}");
    }

    private static string? Recorded(FileStream? file)
    {
        if (file is null)
            return null;
        file.Position = 0;
        using var reader = new StreamReader(file, leaveOpen: true);
        return reader.ReadToEnd() is [.. var path, '\n'] && !path.Contains('\0', StringComparison.Ordinal) ? path : null;
    }

    private bool IsRival(string? other) => other is not null
        && File.Exists(Path.Combine(other, DataDirectory.IdentityName))
        && !FileNode.AreSame(other, directory)
        && FileNode.AreSame(Path.Combine(other, Name), target);

    private FileStream Locked(Func<FileStream> open)
    {
        try
        {
            return open();
        }
        catch (IOException e) when (StorageFault.IsLocked(e))
        {
            throw new PaxosConfigurationException(
                $"{link} is a link to {target}, which is in use by another process, with another data directory. {WayOut}", e);
        }
    }
}
