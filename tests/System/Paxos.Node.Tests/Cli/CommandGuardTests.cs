using System.Diagnostics;
using Paxos.Node.Tests.Processes;

namespace Paxos.Node.Tests.Cli;

/// <summary>To the guard, <see cref="CommandGuard.Dispose"/> looks like the death of <c>paxos lock</c>, because its input closes.</summary>
[Trait("Tier", "ci")]
public sealed class CommandGuardTests
{
    private const int SigKill = 9;

    [Theory]
    [InlineData(true, true)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(false, false)]
    public async Task A_command_and_its_child_are_killed_whether_or_not_the_guard_knows_the_id(bool knowsId, bool readsProc)
    {
        using var guard = CommandGuard.TryStart(readsProc)!;
        using var command = await StartAsync(guard);
        if (knowsId)
            guard.Watch(command.Id);

        guard.Dispose();

        // The output ends only when the child has ended too.
        Assert.Empty(await command.StandardOutput.ReadToEndAsync().WaitAsync(Eventually.Bound));
        await command.WaitForExitAsync();
        Assert.Equal(UnixSignals.ExitCodeBase + SigKill, command.ExitCode);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_guard_without_an_id_leaves_the_commands_of_other_guards_alone(bool readsProc)
    {
        using var guard = CommandGuard.TryStart(readsProc)!;
        using var otherGuard = CommandGuard.TryStart(readsProc)!;
        using var command = await StartAsync(otherGuard);
        var guardFolder = $"/proc/{guard.Id}";

        guard.Dispose();
        await Eventually.HoldsAsync(() => Task.FromResult(!Directory.Exists(guardFolder)), () => "the guard goes on");

        await command.StandardInput.WriteLineAsync("alive");
        Assert.Equal("alive", await command.StandardOutput.ReadLineAsync().WaitAsync(Eventually.Bound));
        command.Kill(entireProcessTree: true);
    }

    // The command repeats its input. Its child has no mark, so the guard must find it through its parent.
    private static async Task<Process> StartAsync(CommandGuard guard)
    {
        var start = new ProcessStartInfo("sh", ["-c", "env -i /bin/sh -c 'echo started; exec sleep 1000' & cat"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        guard.Mark(start);
        var command = Process.Start(start)!;
        Assert.Equal("started", await command.StandardOutput.ReadLineAsync());
        return command;
    }
}
