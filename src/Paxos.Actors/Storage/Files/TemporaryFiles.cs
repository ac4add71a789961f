namespace Paxos.Actors.Storage;

/// <summary>The temporary directory cannot be used. The message names the variable that chooses another one.</summary>
internal sealed class TemporaryFileException(Exception cause) : IOException(
    $"The temporary directory {Path.GetTempPath()} cannot be used: {cause.Message.TrimEnd('.')}. "
    + $"Set {(OperatingSystem.IsWindows() ? "TMP" : "TMPDIR")} to a writable directory with enough space.",
    cause);

/// <summary>Creates temporary files. In a hardened container, only the volume is writable.</summary>
internal static class TemporaryFiles
{
    /// <exception cref="TemporaryFileException">It cannot be created.</exception>
    public static DirectoryInfo NewDirectory(string prefix) => Explained(() => Directory.CreateTempSubdirectory(prefix));

    /// <inheritdoc cref="NewDirectory"/>
    public static string NewFile() => Explained(Path.GetTempFileName);

    private static T Explained<T>(Func<T> create)
    {
        try
        {
            return create();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new TemporaryFileException(e);
        }
    }
}
