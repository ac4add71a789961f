using System.Security.Cryptography;
using Paxos.Actors.Storage;

namespace Paxos.Cli.Backups;

/// <summary>Saves a backup under a name. At any moment, the name has its earlier content or a whole backup.</summary>
internal sealed class FileTarget : IBackupTarget
{
    private const string DraftInfix = ".paxos-";
    private const string DraftSuffix = ".part";
    private const int RandomLength = 8;

    // A lock may be invisible to other machines, which may save their backups in the same directory.
    private static readonly TimeSpan AbandonedAfter = TimeSpan.FromHours(12);

    private readonly string path;
    private readonly bool overwrites;
    private readonly FileStream draft;

    /// <exception cref="UsageException">The file must not be replaced, or cannot be created.</exception>
    public FileTarget(string file, bool overwrite)
    {
        if (!overwrite && Path.Exists(file))
            throw new UsageException($"{file} exists already. Choose a new name, or replace the file with --overwrite.");
        overwrites = overwrite;
        try
        {
            path = RealPath.Of(file);
            if (new FileInfo(file).LinkTarget is not null)
                CheckLinkMayBeFollowed(file);
            if (new FileInfo(path) is not { Exists: true, Length: > 0 } && IsSpecial(file))
                throw new UsageException($"{file} is no regular file. To write to a pipe or a device, use 'paxos backup - > FILE'.");
            CleanUp.Try(DeleteAbandonedDrafts);
            // Each run has a draft of its own, and locks it.
            var name = path + DraftInfix + RandomNumberGenerator.GetHexString(RandomLength, lowercase: true) + DraftSuffix;
            draft = PrivateFiles.Open(name, FileMode.CreateNew, FileShare.None);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"FILE cannot be created: {e.Message}");
        }
    }

    public Stream Draft => draft;

    public Task PublishAsync(CancellationToken ct)
    {
        if (overwrites && !IsInSharedDirectory())
            FileNode.CopyOwner(path, draft.SafeFileHandle);
        FileSync.Sync(draft.SafeFileHandle, draft.Name);
        // Windows cannot rename an open file. Elsewhere, the lock keeps other runs from deleting the draft.
        if (OperatingSystem.IsWindows())
            draft.Dispose();
        try
        {
            new DurableFile().Move(draft.Name, path, overwrites);
        }
        // The name is not durable. A file that has replaced another one stays, because it is the only backup.
        catch when (!overwrites && !File.Exists(draft.Name))
        {
            File.Delete(path);
            throw;
        }
        finally
        {
            draft.Dispose();
        }
        return Task.CompletedTask;
    }

    public string Explain(Exception failure) => failure.Message;

    public void Dispose()
    {
        draft.Dispose();
        CleanUp.Try(() => File.Delete(draft.Name));
    }

    // The operating system may refuse to follow a link that another user has put into a shared directory.
    private static void CheckLinkMayBeFollowed(string link)
    {
        try
        {
            File.OpenHandle(link, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete).Dispose();
        }
        catch (FileNotFoundException)
        {
            // The backup creates the target.
        }
    }

    // .NET does not tell the type of a file. A pipe cannot seek, and a device has no length that could be set.
    private static bool IsSpecial(string file)
    {
        try
        {
            using var stream = new FileStream(file, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
            return !stream.CanSeek || !CleanUp.Try(() => stream.SetLength(stream.Length));
        }
        catch (FileNotFoundException)
        {
            return false;
        }
    }

    // In a directory like /tmp, any user could create the file first, and would then own all data of the cluster.
    private bool IsInSharedDirectory() =>
        !OperatingSystem.IsWindows()
        && File.GetUnixFileMode(Path.GetDirectoryName(path)!).HasFlag(UnixFileMode.StickyBit | UnixFileMode.OtherWrite);

    private void DeleteAbandonedDrafts()
    {
        var directory = new DirectoryInfo(Path.GetDirectoryName(path)!);
        foreach (var other in directory.EnumerateFiles($"*{DraftInfix}{new string('?', RandomLength)}{DraftSuffix}"))
        {
            var isOfThisFile = other.FullName.StartsWith(path + DraftInfix, StringComparison.Ordinal);
            if (!isOfThisFile && DateTime.UtcNow - other.LastWriteTimeUtc < AbandonedAfter)
                continue;
            CleanUp.Try(() =>
            {
                // This fails while a run holds the draft.
                File.OpenHandle(other.FullName, FileMode.Open, FileAccess.ReadWrite, FileShare.None).Dispose();
                other.Delete();
            });
        }
    }
}
