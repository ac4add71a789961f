using System.Collections.Concurrent;
using System.Diagnostics;

namespace Paxos.Programs;

/// <summary>A child process of a test, and what it has printed. Disposing it kills the process and its descendants.</summary>
public class RunningProgram : IAsyncDisposable
{
    private readonly string command;
    private readonly Process process;
    private readonly ConcurrentQueue<(string Text, bool IsError)> lines = new();

    /// <param name="command">The program and its arguments.</param>
    /// <param name="folder">The working directory. Null: that of the test.</param>
    /// <param name="environment">Changes of the test's variables. A null value removes its variable.</param>
    public RunningProgram(string[] command, string? folder = null, params IEnumerable<(string Name, string? Value)> environment)
    {
        this.command = string.Join(' ', command);
        var start = new ProcessStartInfo(command[0], command[1..])
        {
            WorkingDirectory = folder,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        // The environment of the test run's own MSBuild must not affect other builds.
        foreach (var name in start.Environment.Keys.Where(name => name.StartsWith("MSBUILD", StringComparison.OrdinalIgnoreCase)).ToList())
            start.Environment.Remove(name);
        // A worker of MSBuild that outlived its build would keep the output open.
        start.Environment["MSBUILDDISABLENODEREUSE"] = "1";
        foreach (var (name, value) in environment)
            start.Environment[name] = value;
        process = Process.Start(start)!;
        process.OutputDataReceived += (_, line) => Keep(line.Data, isError: false);
        process.ErrorDataReceived += (_, line) => Keep(line.Data, isError: true);
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
    }

    /// <summary>The longest wait for the exit. By default, only the time limit of the CI step applies.</summary>
    public TimeSpan ExitTimeout { get; init; } = Timeout.InfiniteTimeSpan;

    public int Id => process.Id;

    /// <summary>Standard output and standard error.</summary>
    public string Printed => string.Join('\n', lines.Select(line => line.Text));

    /// <summary>Standard output alone.</summary>
    public string Output => string.Join('\n', lines.Where(line => !line.IsError).Select(line => line.Text));

    /// <summary>Waits for the exit, and returns the exit code.</summary>
    public async Task<int> ExitAsync()
    {
        await process.WaitForExitAsync().WaitAsync(ExitTimeout);
        return process.ExitCode;
    }

    /// <summary>Waits for the exit, and fails unless the exit code is 0.</summary>
    public async Task SucceedAsync() => Assert.True(await ExitAsync() == 0, $"{command} exited with {process.ExitCode}:\n{Printed}");

    /// <summary>Ends the process with SIGKILL, and fails if it has exited before.</summary>
    public async Task KillAsync()
    {
        Assert.False(process.HasExited, $"It was dead before it was killed:\n{Printed}");
        process.Kill();
        // 128 + SIGKILL. Windows has no signals, and .NET passes -1 to TerminateProcess.
        Assert.Equal(OperatingSystem.IsWindows() ? -1 : 137, await ExitAsync());
    }

    /// <summary>Sends a signal such as TERM, and returns the exit code.</summary>
    public async Task<int> SignalAsync(string signal)
    {
        // The shell's own kill, because a minimal system has no such program.
        await using var kill = new RunningProgram(["sh", "-c", $"kill -{signal} {Id}"]);
        await kill.SucceedAsync();
        return await ExitAsync();
    }

    /// <summary>Writes a line to standard input.</summary>
    public async Task WriteLineAsync(string line)
    {
        await process.StandardInput.WriteLineAsync(line);
        await process.StandardInput.FlushAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (!process.HasExited)
        {
            process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync();
        }
        process.Dispose();
        GC.SuppressFinalize(this);
    }

    private void Keep(string? line, bool isError)
    {
        if (line is not null)
            lines.Enqueue((line, isError));
    }
}
