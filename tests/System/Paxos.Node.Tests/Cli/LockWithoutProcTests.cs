using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Paxos.Node.Tests.Processes;

namespace Paxos.Node.Tests.Cli;

/// <summary>Runs the supervision that <c>paxos lock</c> uses on macOS, where it finds the command's processes with ps.</summary>
[Trait("Tier", "ci")]
public sealed class LockWithoutProcTests : IDisposable
{
    // The script dies of the signal. Its child notes the signal, outlives the script, and goes on until its file is deleted.
    private const string Script = """
        cd "$1"
        sh -c '
          trap ": > SIGHUP" HUP
          trap ": > SIGTERM" TERM
          echo $$ > id && mv id child
          while [ -e child ]; do sleep 0.02; done
          : > ended' 2>/dev/null
        exit 0
        """;

    private readonly TemporaryDirectory folder = new();
    private readonly ConcurrentQueue<PosixSignal> signals = new();
    private volatile bool isHeld = true;

    public void Dispose() => folder.Dispose();

    [Theory]
    [InlineData(PosixSignal.SIGHUP)]
    [InlineData(PosixSignal.SIGTERM)]
    public async Task A_signal_reaches_the_script_and_its_child_and_the_orphan_stays_known(PosixSignal signal)
    {
        using var script = Process.Start("sh", ["-c", Script, "sh", folder.Path]);
        var tree = new ListedTree(script);
        await AppearsAsync("child");

        tree.Signal(signal, _ => true);

        await script.WaitForExitAsync().WaitAsync(Eventually.Bound);
        Assert.Equal(UnixSignals.ExitCodeBase + UnixSignals.NumberOf(signal), script.ExitCode);
        await AppearsAsync($"{signal}");
        Assert.True(tree.HasAny());
        File.Delete(folder["child"]);
        await Eventually.HoldsAsync(() => Task.FromResult(!tree.HasAny()), () => "the child goes on");
    }

    [Fact]
    public async Task After_SIGTERM_the_lock_is_held_until_the_child_has_ended()
    {
        using var command = Start();
        var running = RunAsync(command);
        await TerminateAsync();

        File.Delete(folder["child"]);

        Assert.Equal(UnixSignals.ExitCodeBase + UnixSignals.Terminate, await running);
        Assert.True(File.Exists(folder["ended"]));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task If_the_lock_is_lost_the_child_is_killed(bool isAfterSignal)
    {
        using var command = Start();
        var running = RunAsync(command);
        await (isAfterSignal ? TerminateAsync() : AppearsAsync("child"));
        var stat = $"/proc/{(await File.ReadAllTextAsync(folder["child"])).Trim()}/stat";

        isHeld = false;

        Assert.Null(await running);
        await Eventually.HoldsAsync(() => Task.FromResult(HasEnded(stat)), () => "the child goes on");
        Assert.Equal(isAfterSignal, File.Exists(folder["SIGTERM"]));
    }

    private static bool HasEnded(string stat)
    {
        try
        {
            return File.ReadAllText(stat).Contains(") Z ", StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return true;
        }
    }

    private LockedCommand Start() => LockedCommand.Start(
        LockedCommand.Prepare(readsProc: false), "/bin/sh", ["-c", Script, "sh", folder.Path], "job", 1, readsProc: false, default);

    private Task<int?> RunAsync(LockedCommand command) =>
        command.RunAsync(() => isHeld, TimeSpan.FromMilliseconds(400), signals, awaitsChildren: true).WaitAsync(Eventually.Bound);

    private async Task TerminateAsync()
    {
        await AppearsAsync("child");
        signals.Enqueue(PosixSignal.SIGTERM);
        await AppearsAsync("SIGTERM");
    }

    private Task AppearsAsync(string file) =>
        Eventually.HoldsAsync(() => Task.FromResult(File.Exists(folder[file])), () => $"the script has not written {file}");
}
