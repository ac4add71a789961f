using Paxos.Actors.Backups;
using Paxos.Actors.Storage;

namespace Paxos.Node.Cli;

/// <summary>Opens the backup of a restore. It is checked before it is used, so a pipe is copied to a temporary file.</summary>
internal static class BackupSource
{
    /// <summary>Returns a stream that can seek.</summary>
    /// <param name="file">Null: the standard input.</param>
    public static async Task<Stream> OpenAsync(string? file, Surroundings process, CancellationToken ct)
    {
        if (file is null && process.IsInputTerminal)
            throw new UsageException("the standard input is a terminal. Pipe a backup to this command, or name a file.");
        // Opening or reading a pipe ignores the token.
        var input = file is null ? process.OpenInput() : await Task.Run(() => Open(file), ct).WaitAsync(ct);
        if (file is not null && input.CanSeek)
            return input;
        await using (input)
            return await CopyAsync(input, ct);
    }

    private static FileStream Open(string file)
    {
        if (Directory.Exists(file))
            throw new IOException($"{file} is a directory, and a backup is a file. For a data directory, use 'paxos recover'.");
        try
        {
            return File.OpenRead(file);
        }
        catch (UnauthorizedAccessException e)
        {
            throw new IOException($"{e.Message} {AccessHints.ToRead(file)}", e);
        }
    }

    // Other input may be endless. Its start is enough for the check to refuse it.
    private static void Copy(Stream input, Stream copy)
    {
        var (start, length) = (new byte[BackupFile.StartBytes], 0);
        while (length < start.Length && input.Read(start, length, start.Length - length) is > 0 and var count)
        {
            copy.Write(start, length, count);
            length += count;
            if (!BackupFile.MayStartWith(start.AsSpan(0, length)))
                return;
        }
        input.CopyTo(copy);
    }

    private static async Task<Stream> CopyAsync(Stream input, CancellationToken ct)
    {
        var copy = NamelessFile.Create();
        try
        {
            await Task.Run(() => Copy(input, copy), ct).WaitAsync(ct);
            return copy;
        }
        catch (Exception e)
        {
            await copy.DisposeAsync();
            if (StorageFault.IsDiskFull(e))
                throw new TemporaryFileException(e);
            if (e is UnauthorizedAccessException or IOException)
                throw new IOException($"The backup cannot be read: {e.GetBaseException().Message}", e);
            throw;
        }
    }
}
