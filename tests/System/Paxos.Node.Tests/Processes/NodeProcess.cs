using System.Collections.Concurrent;
using System.Diagnostics;
using Paxos.Node.Commands;

namespace Paxos.Node.Tests.Processes;

internal sealed class NodeProcess : IAsyncDisposable
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    public static readonly string Built = typeof(CommandLine).Assembly.Location;

    private readonly Process process;
    private readonly ConcurrentQueue<string> lines = new();

    public NodeProcess(params IEnumerable<string> arguments)
        : this(Built, arguments)
    {
    }

    /// <param name="outputFile">For standard output. Null: <see cref="Printed"/>.</param>
    /// <param name="maxOpenFiles">The limit of file descriptors.</param>
    /// <param name="environment">More environment variables, as NAME=VALUE.</param>
    public NodeProcess(
        string program, IEnumerable<string> arguments, string? outputFile = null, int? maxOpenFiles = null, IEnumerable<string>? environment = null)
    {
        // Tests that run in the background ignore SIGINT, and the nodes must not inherit this. Only GNU's env has that option.
        string[] launcher = OperatingSystem.IsLinux() ? ["env", "--default-signal=INT"] : environment is null ? [] : ["env"];
        string[] command = [.. launcher, .. environment ?? [], .. Shell(outputFile, maxOpenFiles), "dotnet", "exec", program, .. arguments];
        process = Process.Start(new ProcessStartInfo(command[0], command[1..])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            // This variable is for the tests. A node would warn of it.
            Environment = { ["PAXOS_PROTOCOL"] = null },
        })!;
        process.OutputDataReceived += Keep;
        process.ErrorDataReceived += Keep;
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
    }

    public int Id => process.Id;

    public string Printed => string.Join('\n', lines);

    // With SIGKILL, which no process can handle.
    public async Task KillAsync()
    {
        Assert.False(process.HasExited, $"It was dead before it was killed:\n{Printed}");
        process.Kill();
        // 128 + SIGKILL. Windows has no signals, and .NET passes -1 to TerminateProcess.
        Assert.Equal(OperatingSystem.IsWindows() ? -1 : 137, await ExitAsync());
    }

    public async Task<int> SignalAsync(string signal)
    {
        using var kill = Process.Start("kill", [$"-{signal}", $"{process.Id}"]);
        await kill.WaitForExitAsync();
        Assert.Equal(0, kill.ExitCode);
        return await ExitAsync();
    }

    /// <summary>Writes a line to its standard input.</summary>
    public async Task WriteLineAsync(string line)
    {
        await process.StandardInput.WriteLineAsync(line);
        await process.StandardInput.FlushAsync();
    }

    public async Task<int> ExitAsync()
    {
        await process.WaitForExitAsync().WaitAsync(Bound);
        return process.ExitCode;
    }

    public Task WaitForLineAsync(string words) =>
        Eventually.HoldsAsync(() => Task.FromResult(lines.Any(line => line.Contains(words, StringComparison.Ordinal))), () => $"'{words}' was not printed:\n{Printed}");

    public async ValueTask DisposeAsync()
    {
        if (!process.HasExited)
        {
            process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync();
        }
        process.Dispose();
    }

    private static string[] Shell(string? outputFile, int? maxOpenFiles)
    {
        var limit = maxOpenFiles is null ? "" : $"ulimit -n {maxOpenFiles}; ";
        var redirect = outputFile is null ? "" : $" > {outputFile}";
        return limit + redirect == "" ? [] : ["sh", "-c", $"{limit}exec \"$@\"{redirect}", "sh"];
    }

    private void Keep(object sender, DataReceivedEventArgs e)
    {
        if (e.Data is { } line)
            lines.Enqueue(line);
    }
}
