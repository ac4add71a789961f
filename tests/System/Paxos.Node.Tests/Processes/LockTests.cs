using System.Diagnostics;
using System.Globalization;

namespace Paxos.Node.Tests.Processes;

/// <summary><c>paxos lock</c> with real processes. The tests share three nodes, and each test leaves all of them running.</summary>
[Collection(OneClusterAtATime.Name)]
[Trait("Tier", "ci")]
public sealed class LockTests(CalmCluster cluster) : IClassFixture<CalmCluster>
{
    // It ignores SIGTERM, and starts a process that does the same.
    private const string Stubborn = "trap '' TERM; sleep 1000 & echo \"processes $$ $!\"; wait";

    // It prints a word for each SIGTERM, and ends a second after the first one.
    private const string Counting = """
        exec python3 -uc 'import signal, time; got = []; signal.signal(15, lambda *_: got.append(print("term"))); print("ready")
        while not got: time.sleep(0.001)
        time.sleep(1)'
        """;

    private static readonly string ProgramName = NativeCli.Path is null ? "paxos" : "paxosctl";
    private static readonly string Program = string.Join(' ', NativeCli.For(["lock"], NodeProcess.Built).Select(word => $"'{word}'"));

    [Fact]
    public async Task Two_commands_run_one_after_the_other_and_each_has_a_higher_token()
    {
        await using var first = Lock("turns", "echo \"$PAXOS_LOCK_NAME $PAXOS_LOCK_TOKEN\"; read code; exit $code");
        await first.WaitForLineAsync("turns ");
        await using var second = Lock("turns", "echo \"$PAXOS_LOCK_NAME $PAXOS_LOCK_TOKEN\"");
        await second.WaitForLineAsync($"waiting for the lock 'turns'. Process {first.Id} on ");
        await using var impatient = Lock("turns", "echo \"$PAXOS_LOCK_NAME\"", wait: 0);
        Assert.Equal(124, await impatient.ExitAsync());
        Assert.EndsWith("code 124\n", await ShellAsync("paxos lock turns --wait 2 true || echo code $?"));
        Assert.Empty(Numbers(second, "turns"));

        await first.WriteLineAsync("42");

        Assert.Equal(42, await first.ExitAsync());
        Assert.Equal(0, await second.ExitAsync());
        await second.WaitForLineAsync("turns ");
        Assert.True(Numbers(second, "turns")[0] > Numbers(first, "turns")[0]);
    }

    [Fact]
    public async Task A_signal_is_passed_on_and_the_lock_is_free_when_all_processes_have_ended()
    {
        await using var holder = Lock("signals", "trap 'exit 7' TERM; sleep 1000 & echo \"processes $$ $!\"; wait");
        await holder.WaitForLineAsync("processes ");

        Assert.Equal(7, await holder.SignalAsync("TERM"));

        Assert.All(Numbers(holder, "processes"), process => Assert.False(IsRunning(process)));
        await using var next = Lock("signals", "true", wait: 0);
        Assert.Equal(0, await next.ExitAsync());
    }

    // Only its parent can tell a death by SIGTERM from the exit code 143. systemd counts only the death as a clean stop.
    [Theory]
    [InlineData("held", "echo ready; exec sleep 1000", "waiting for the lock", "killpg", "-15")]
    [InlineData("free", "echo ready; exec sleep 1000", "ready", "killpg", "-15")]
    [InlineData("free", "echo ready; exec sleep 1000", "ready", "kill", "-15")]
    [InlineData("free", Counting, "ready", "killpg", "term 0")]
    [InlineData("free", Counting, "ready", "kill", "term 0")]
    public async Task SIGTERM_ends_it_as_it_ends_flock_and_reaches_the_command_once(
        string state, string script, string line, string kill, string expected)
    {
        var name = $"unit-{Guid.NewGuid():N}";
        await using var holder = state == "held" ? Lock(name, "echo ready; read line") : null;
        await (holder?.WaitForLineAsync("ready") ?? Task.CompletedTask);
        var parent = $"""
            import os, subprocess, sys
            unit = subprocess.Popen(sys.argv[1:], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, start_new_session=True)
            assert "{line}" in unit.stdout.readline()
            os.{kill}(unit.pid, 15)
            print(*unit.stdout.read().split(), unit.wait())
            """;
        string[] command = ["lock", name, "--timeout", "60", "--endpoints", cluster.Endpoints, "sh", "-c", script];
        await using var unit = new RunningProgram(["python3", "-c", parent, .. NativeCli.For(command, NodeProcess.Built), .. command]);

        await unit.SucceedAsync();

        Assert.Equal(expected, unit.Output);
        var listed = await ProcessCluster.RunAsync(cluster.Endpoints, "list", "locks", "--prefix", name);
        Assert.Matches(holder is null ? "^$" : @"token \d+$", listed);
    }

    [Fact]
    public async Task An_admin_ends_the_lock_of_a_command_that_hangs_and_the_next_command_runs()
    {
        await using var holder = Lock("hung", $"echo \"token $PAXOS_LOCK_TOKEN\"; {Stubborn}", timeout: 15);
        await holder.WaitForLineAsync("processes ");
        await using var next = Lock("hung", $"kill -0 {Numbers(holder, "processes")[0]} 2>/dev/null || echo alone");
        await next.WaitForLineAsync("waiting for the lock");
        var token = Numbers(holder, "token")[0];

        var other = await CommandLineRun.Of("end", "lock", "hung", $"{token + 1}", "--endpoints", cluster.Endpoints);
        var ended = await ProcessCluster.RunAsync(cluster.Endpoints, "end", "lock", "hung", $"{token}");

        Assert.Equal((ExitCode.ConditionFalse, true), (other.ExitCode, other.Error.Contains($"token {token}", StringComparison.Ordinal)));
        Assert.Contains($"/{holder.Id}/", ended);
        Assert.Equal((ExitCode.LockLost, 0), (await holder.ExitAsync(), await next.ExitAsync()));
        Assert.Contains("An admin has ended it", holder.Printed);
        Assert.Equal("alone", next.Output);
    }

    [Fact]
    public async Task A_waiter_whose_node_hangs_gets_the_lock_through_another_node()
    {
        var leader = await cluster.LeaderAsync();
        var (hung, others) = (cluster.Ids.First(id => id != leader), cluster.Endpoint(leader));
        await using var holder = new NodeProcess("lock", "hang", "--timeout", "1h", "--endpoints", others, "sh", "-c", "echo on; read x");
        await holder.WaitForLineAsync("on");
        var endpoints = $"{cluster.Endpoint(hung)},{others}";
        await using var waiter = new NodeProcess("lock", "hang", "--timeout", "1h", "--endpoints", endpoints, "true");
        await waiter.WaitForLineAsync("waiting for the lock");

        await ShellAsync($"kill -STOP {cluster[hung].Id}");
        // That node may lead the group of the locks. This cluster takes longer to replace it than a holder tries to release its lock.
        await ProcessCluster.RunAsync(others, "list", "locks");
        await holder.WriteLineAsync("");
        var failure = await Record.ExceptionAsync(waiter.SucceedAsync);
        await ShellAsync($"kill -CONT {cluster[hung].Id}");

        Assert.Null(failure);
    }

    [Fact]
    public async Task If_the_holder_loses_its_quorum_the_command_is_killed_before_its_time_is_over()
    {
        const int timeout = 20;
        await using var holder = Lock("quorum", Stubborn, timeout);
        await holder.WaitForLineAsync("processes ");
        var processes = Numbers(holder, "processes");

        await cluster.KillAsync("b", "c");
        var killed = Stopwatch.GetTimestamp();
        var exited = holder.ExitAsync();
        var ranFor = TimeSpan.Zero;
        await Eventually.HoldsAsync(
            () =>
            {
                // The time is read first, so that a pause of this test does not count as time in which the command ran.
                var elapsed = Stopwatch.GetElapsedTime(killed);
                if (processes.Any(IsRunning))
                    ranFor = elapsed;
                return Task.FromResult(exited.IsCompleted);
            },
            () => "the holder goes on");
        var left = Array.FindAll(processes, IsRunning);
        await using var unanswered = Lock("unanswered", "true", wait: 1);
        var withoutQuorum = await unanswered.ExitAsync();
        // The other tests need these nodes, even if this test fails.
        cluster.Start("b", "c");
        await cluster.ReadyAsync(cluster.Ids);

        Assert.Equal(125, await exited);
        Assert.Equal((2, true), (withoutQuorum, unanswered.Printed.Contains("no quorum answered", StringComparison.Ordinal)));
        Assert.Empty(left);
        Assert.True(ranFor.TotalSeconds < timeout, $"The command still ran after {ranFor}.");
    }

    [Fact]
    public async Task If_the_holder_is_killed_its_command_is_killed_and_the_next_one_gets_the_lock()
    {
        await using var holder = Lock("killed", Stubborn, timeout: 5);
        await holder.WaitForLineAsync("processes ");

        await holder.KillAsync();

        await using var next = Lock("killed", "true");
        Assert.Equal(0, await next.ExitAsync());
        await Eventually.HoldsAsync(() => Task.FromResult(!Numbers(holder, "processes").Any(IsRunning)), () => "the command goes on");
    }

    // The output of the shell ends only when sleep has ended.
    [Fact]
    public async Task A_command_is_killed_with_its_holder_even_if_PATH_has_no_tools() => Assert.Equal(
        "137\n",
        await ShellAsync("""
            dotnet=$(command -v dotnet); dotnet() { "$dotnet" "$@"; }
            PATH=/nowhere paxos lock pathless --timeout 60 -- /bin/sh -c '/bin/sleep 1000 & kill -KILL $PPID; wait'
            echo $?
            """));

    [Theory]
    [InlineData("grep -E '^Sig(Ign|Blk)' /proc/self/status")]
    [InlineData("while :; do echo line; done | head -n 1")]
    [InlineData("kill -USR1 $$")]
    [InlineData("umask; pwd; exit 42")]
    public async Task A_script_without_a_first_line_behaves_as_under_flock(string text)
    {
        var script = Path.GetTempFileName();
        await File.WriteAllTextAsync(script, text + "\n");
        var underFlock = await ShellAsync($"chmod +x {script}; flock {Path.GetTempPath()} {script}; echo $?");
        var underPaxos = await ShellAsync($"paxos lock flock --timeout 60 -- {script}; echo $?");
        File.Delete(script);
        Assert.Equal(underFlock, underPaxos);
    }

    [Fact]
    public async Task A_script_sees_that_an_orphan_has_ended() => Assert.Equal(
        "gone\n",
        await ShellAsync("""paxos lock orphan --timeout 60 -- sh -c 'p=$(sleep 0.2 >/dev/null & echo $!); while kill -0 $p 2>/dev/null; do sleep 0.1; done; echo gone'"""));

    // The loop waits until 'paxos lock' has reaped two more orphans, so it has also reported 'sleep 1000' to the guard.
    // That process keeps the output open, so the test ends only if the guard kills it.
    [Fact]
    public async Task An_orphan_without_its_environment_is_killed_with_the_holder() => Assert.Equal(
        "137\n",
        await ShellAsync("""
            paxos lock unmarked --timeout 60 -- sh -c '
              (env -i /bin/sleep 1000 &)
              for n in 1 2; do p=$(sleep 0.2 >/dev/null & echo $!); while kill -0 $p 2>/dev/null; do sleep 0.1; done; done
              kill -KILL $PPID'
            echo $?
            """));

    [Fact]
    public async Task Ctrl_C_also_ends_the_loop_of_the_calling_shell() => Assert.Equal(
        "1\n",
        await ShellAsync("""setsid -w bash -c 'for n in 1 2; do paxos lock loop --timeout 60 -- sh -c "echo $n; kill -INT 0; sleep 1000"; done'"""));

    // The command kills the guard, and polls until the guard's input is closed. So the next write to the guard fails.
    [Fact]
    public async Task The_exit_code_of_a_command_counts_even_if_its_guard_is_dead() => Assert.Equal(
        "killed\n7\n",
        await ShellAsync("""
            paxos lock guardless --timeout 60 -- sh -c '
              for child in $(cat /proc/$PPID/task/*/children); do
                [ $child = $$ ] || { kill -KILL $child; echo killed; while [ -e /proc/$child/fd/0 ]; do sleep 0.1; done; }
              done
              exit 7'
            echo $?
            """));

    [Theory]
    [InlineData("TERM", 143)]
    [InlineData("KILL", 137)]
    public async Task A_signal_to_the_holder_ends_the_background_processes(string signal, int exitCode)
    {
        await using var holder = Lock($"background-{signal}", "sleep 1000 & echo \"processes $$ $!\"; exit 5");
        await holder.WaitForLineAsync("processes ");
        var processes = Numbers(holder, "processes");
        await Eventually.HoldsAsync(() => Task.FromResult(!IsRunning(processes[0])), () => "the script goes on");

        Assert.Equal(exitCode, await holder.SignalAsync(signal));
        await Eventually.HoldsAsync(() => Task.FromResult(!IsRunning(processes[1])), () => "the background process goes on");
    }

    // The reader is a child of paxos, and ends only after it.
    [Fact]
    public async Task A_process_that_the_calling_shell_has_started_is_not_awaited() => Assert.Equal(
        "--help @file\n",
        await ShellAsync($"exec {Program} lock tee --endpoints {cluster.Endpoints} echo --help @file > >(cat)"));

    [Fact]
    public async Task Background_processes_keep_the_lock_unless_an_option_says_otherwise()
    {
        await using var careless = new NodeProcess(
            "lock", "children", "--no-wait-for-children", "--timeout", "60", "--endpoints", cluster.Endpoints,
            "sh", "-c", "sleep 1000 >/dev/null 2>&1 & echo \"processes $!\"");
        Assert.Equal(0, await careless.ExitAsync());
        using (var left = Process.GetProcessById(Numbers(careless, "processes")[0]))
            left.Kill();

        await using var holder = Lock("children", "sleep 1000 & echo \"processes $$ $!\"; exit 5");
        await holder.WaitForLineAsync("processes ");
        var processes = Numbers(holder, "processes");
        await Eventually.HoldsAsync(() => Task.FromResult(!IsRunning(processes[0])), () => "the script goes on");
        await using var impatient = Lock("children", "true", wait: 0);
        Assert.Equal(124, await impatient.ExitAsync());
        using (var child = Process.GetProcessById(processes[1]))
            child.Kill();
        Assert.Equal(5, await holder.ExitAsync());
    }

    [Fact]
    public async Task A_watch_ends_with_its_reader_although_nothing_changes()
    {
        await ProcessCluster.RunAsync(cluster.Endpoints, "set", "lamp", "on");
        Assert.Matches(@"lamp on\n141\n$", await ShellAsync("paxos watch lamp | head -n 1; echo ${PIPESTATUS[0]}"));
    }

    [Theory]
    [InlineData(">/dev/full", "No space left on device")]
    [InlineData(">&-", "the standard output is closed")]
    public async Task A_watch_ends_with_the_cause_if_it_cannot_print(string redirection, string cause) =>
        Assert.Matches($@"^{ProgramName} watch: {cause}.*\n2\n$", await ShellAsync($"paxos watch lamp 2>&1 {redirection}; echo $?"));

    // Runs bash with the signals that a terminal would give it. The function paxos calls this cluster.
    private async Task<string> ShellAsync(string script)
    {
        var function = $$"""paxos() { {{Program}} "$1" --endpoints {{cluster.Endpoints}} "${@:2}"; }; export -f paxos""";
        using var shell = Process.Start(new ProcessStartInfo("env", ["--default-signal", "bash", "-c", $"{function}; {script}"]) { RedirectStandardOutput = true })!;
        try
        {
            return await shell.StandardOutput.ReadToEndAsync().WaitAsync(Eventually.Bound);
        }
        finally
        {
            shell.Kill(entireProcessTree: true);
        }
    }

    // The timeout is so long that a busy machine loses no lock.
    private NodeProcess Lock(string name, string script, int timeout = 60, int wait = 60) => new(
    [
        "lock", name, "--timeout", $"{timeout}", "--wait", $"{wait}", "--endpoints", cluster.Endpoints, "--", "sh", "-c", script,
    ]);

    // Returns the numbers in the line that begins with this word.
    private static int[] Numbers(NodeProcess process, string word) =>
    [
        .. process.Printed.Split('\n').Where(line => line.StartsWith(word + " ", StringComparison.Ordinal))
            .SelectMany(line => line.Split(' ').Skip(1)).Select(number => int.Parse(number, CultureInfo.InvariantCulture)),
    ];

    private static bool IsRunning(int process)
    {
        try
        {
            // A process in the state Z has ended.
            return !File.ReadAllText($"/proc/{process}/stat").Contains(") Z ", StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return false;
        }
    }
}
