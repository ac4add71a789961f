using Paxos.Actors.Storage;

namespace Paxos.Cli.Backups;

/// <summary>Creates a temporary file that others cannot open, and that ends with the process, even if that is killed.</summary>
internal static class NamelessFile
{
    /// <exception cref="UsageException">The temporary directory cannot be used.</exception>
    public static FileStream Create()
    {
        try
        {
            var path = TemporaryFiles.NewFile();
            var options = OperatingSystem.IsWindows() ? FileOptions.DeleteOnClose : FileOptions.None;
            var file = new FileStream(path, FileMode.Open, FileAccess.ReadWrite, FileShare.None, bufferSize: 0, options);
            if (!OperatingSystem.IsWindows())
                File.Delete(path);
            return file;
        }
        catch (TemporaryFileException e)
        {
            throw new UsageException(e.Message);
        }
    }
}
