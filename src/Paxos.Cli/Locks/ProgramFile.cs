namespace Paxos.Cli.Locks;

/// <summary>Finds programs as a shell does. .NET itself would also look next to this program and in the current directory.</summary>
internal static class ProgramFile
{
    private const UnixFileMode Executable = UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    /// <param name="program">A path, or a name to look for in PATH.</param>
    /// <exception cref="CommandNotStartedException">There is no such program.</exception>
    public static string Find(string program)
    {
        if (OperatingSystem.IsWindows())
            return FindOnWindows(program) ?? throw NotFound(program);
        string[] folders = program.Contains('/') ? [""] : (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':');
        var files = folders.Select(folder => Path.Combine(folder, program)).Where(File.Exists).Select(Path.GetFullPath).ToList();
        if (files.Count == 0)
            throw NotFound(program);
        return files.Find(IsExecutable)
            ?? throw new CommandNotStartedException(ExitCode.CannotExecute, $"{files[0]} is not executable.");
    }

    private static CommandNotStartedException NotFound(string program) => new(ExitCode.CommandNotFound, $"there is no command '{program}'.");

    // As cmd.exe does. .NET adds only .exe, so it would miss commands such as npm.cmd.
    private static string? FindOnWindows(string program)
    {
        var extensions = (Environment.GetEnvironmentVariable("PATHEXT") ?? ".COM;.EXE;.BAT;.CMD").Split(';', StringSplitOptions.RemoveEmptyEntries);
        string[] names = [.. Path.HasExtension(program) ? [program] : (string[])[], .. extensions.Select(extension => program + extension)];
        string[] folders = Path.GetFileName(program) != program
            ? [""]
            : ["", .. (Environment.GetEnvironmentVariable("PATH") ?? "").Split(';').Select(folder => folder.Trim('"')), Environment.SystemDirectory];
        return folders.SelectMany(folder => names.Select(name => Path.Combine(folder, name))).Where(File.Exists).Select(Path.GetFullPath).FirstOrDefault();
    }

    private static bool IsExecutable(string file) => OperatingSystem.IsWindows() || (File.GetUnixFileMode(file) & Executable) != 0;
}

/// <summary>The command cannot be started.</summary>
internal sealed class CommandNotStartedException(int exitCode, string message) : Exception(message)
{
    public int ExitCode { get; } = exitCode;
}
