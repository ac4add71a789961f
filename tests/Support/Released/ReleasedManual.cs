using Paxos.Paths;
using Paxos.Programs;

namespace Paxos.ReleasedPages;

/// <summary>The user pages of the last release, with the upgrade steps applied, in a folder with the repository's layout.</summary>
public sealed class ReleasedManual : IAsyncLifetime, IDisposable
{
    private readonly TemporaryDirectory scratch = new();

    public string Root => scratch["release"];

    /// <summary>The documented names that the steps remove or rename.</summary>
    public IReadOnlyList<string> Gone { get; private set; } = [];

    /// <summary>Applies the steps of the repository.</summary>
    public Task InitializeAsync() => WriteAsync();

    /// <summary>Applies other steps, for a test of the gate.</summary>
    /// <param name="steps">As in upgrade-steps.toml.</param>
    /// <param name="entries">The changelog's section for this version.</param>
    public async Task InitializeAsync(string steps, string entries)
    {
        var version = typeof(ReleasedManual).Assembly.GetName().Version!.ToString(3);
        await File.WriteAllTextAsync(scratch["steps"], steps);
        await File.WriteAllTextAsync(scratch["changelog"], $"# Changelog\n\n## {version}\n\n{entries}\n");
        await WriteAsync("--steps", scratch["steps"], "--changelog", scratch["changelog"]);
    }

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose() => scratch.Dispose();

    private async Task WriteAsync(params string[] options)
    {
        const string Script = "tests/System/Compatibility/upgrade.py";
        await using var run = new RunningProgram(["python3", "-B", Script, Root, .. options], Repository.Root);
        await run.SucceedAsync();
        Gone = run.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }
}
