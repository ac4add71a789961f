namespace Paxos.Actors.Storage;

/// <summary>
/// Creates files and directories that only their owner can read, whatever the umask is. Existing ones keep their mode. On Windows, they
/// inherit the permissions of their directory.
/// </summary>
internal static class PrivateFiles
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Opens a file for writing, without a buffer.</summary>
    /// <param name="replaces">The file that the new one will replace. The new one gets its mode.</param>
    public static FileStream Open(string path, FileMode mode, FileShare share = FileShare.Read, string? replaces = null)
    {
        var options = new FileStreamOptions { Mode = mode, Access = FileAccess.ReadWrite, Share = share, BufferSize = 0 };
        if (!OperatingSystem.IsWindows() && mode != FileMode.Open)
            options.UnixCreateMode = File.Exists(replaces) ? File.GetUnixFileMode(replaces) : OwnerOnly;
        return new FileStream(path, options);
    }

    /// <summary>Writes a small file in place and without a sync, so that a crash finds the old content or the new one.</summary>
    public static void Overwrite(string path, ReadOnlySpan<byte> bytes)
    {
        using var file = Open(path, FileMode.OpenOrCreate, FileShare.ReadWrite | FileShare.Delete);
        file.Write(bytes);
        if (file.Length > bytes.Length)
            file.SetLength(bytes.Length);
    }

    /// <summary>Missing parents get the usual mode, because other programs may share them.</summary>
    public static void CreateDirectory(string path)
    {
        if (OperatingSystem.IsWindows())
            Directory.CreateDirectory(path);
        else
            Directory.CreateDirectory(path, OwnerOnly | UnixFileMode.UserExecute);
    }
}
