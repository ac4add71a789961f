using System.Collections.Concurrent;
using System.CommandLine;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Leases;
using Paxos.Coordination;
using Paxos.Node.Client;
using Paxos.Node.Locks;

namespace Paxos.Node.Commands;

/// <summary><c>paxos lock NAME -- COMMAND</c></summary>
internal static class LockCommand
{
    public const string Name = "lock";

    private const string WaitForChildren = "--wait-for-children";

    private const int MaxNameBytes = 512;

    private static readonly PosixSignal[] Signals = [PosixSignal.SIGHUP, PosixSignal.SIGINT, PosixSignal.SIGQUIT, PosixSignal.SIGTERM];

    private static readonly TimeSpan ShortWait = TimeSpan.FromSeconds(1);

    // Even with --wait 0, the cluster needs time to answer.
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(10);

    public static Command Create()
    {
        var name = new Argument<string>("NAME") { Description = $"Name of the lock (1 to {MaxNameBytes} bytes). Apps use the same locks" };
        var run = new Argument<string[]>("COMMAND") { Description = "Command to run, with its arguments", Arity = ArgumentArity.OneOrMore };
        var wait = new DurationOption(
            "--wait", "How long to wait for the lock. 0: run only if it is free now [default: no limit]", TimeSpan.Zero, TimeSpan.FromSeconds(1_000_000));
        var byDefault = new LockOptions().Timeout;
        var timeout = new DurationOption(
            "--timeout",
            $"If this process dies, the next one gets the lock after this time [default: {byDefault.TotalSeconds}s]",
            TimeSpan.FromSeconds(1),
            TimeSpan.FromDays(1));
        var children = new Option<bool>(WaitForChildren)
        {
            Description = "Keep the lock until the command's background processes have ended too (Linux only)",
        };
        var clientOptions = new ClientOptions();
        var command = new Command(Name, "Run a command while holding a lock. Put -- before the command")
        {
            name, run, wait, timeout, children,
        };
        foreach (var option in clientOptions.All)
            command.Add(option);
        command.SetAction(async (parsed, _) =>
        {
            var client = clientOptions.Read($"paxos {Name}", parsed, json: false);
            var words = parsed.GetRequiredValue(run);
            var lockName = parsed.GetRequiredValue(name);
            // The parser takes an unknown option for an argument.
            if (Array.Find([lockName, words[0]], word => word.StartsWith('-')) is { } unknown)
                throw new UsageException(ParseProblems.NoOption(parsed, unknown));
            if (lockName.Length == 0)
                throw new UsageException("NAME is empty: give the lock a name.");
            ArgumentText.Value("NAME", lockName, MaxNameBytes);
            if (parsed.GetValue(children) && !OperatingSystem.IsLinux())
                throw new UsageException($"{WaitForChildren} works only on Linux.");
            try
            {
                var options = new LockOptions { Timeout = parsed.GetValue(timeout) ?? byDefault };
                var program = ProgramFile.Find(words[0]);
                var signals = new ConcurrentQueue<PosixSignal>();
                var job = new Job(program, words[1..], parsed.GetValue(children));
                var code = await RunAsync(client, lockName, options, parsed.GetValue(wait), job, signals);
                if (code == UnixSignals.ExitCodeBase + UnixSignals.Interrupt && signals.Contains(PosixSignal.SIGINT) && !OperatingSystem.IsWindows())
                    UnixSignals.DieOfInterrupt();
                return code;
            }
            catch (CommandNotStartedException e)
            {
                await client.Error.WriteLineAsync($"{client.Name}: {e.Message}");
                return e.ExitCode;
            }
        });
        return command;
    }

    /// <param name="received">Gets all signals that this process receives meanwhile.</param>
    private static async Task<int> RunAsync(
        ClientRun run, string name, LockOptions options, TimeSpan? wait, Job job, ConcurrentQueue<PosixSignal> received)
    {
        using var interrupted = new CancellationTokenSource();
        var signals = new ConcurrentQueue<PosixSignal>();
        var handlers = Signals.Select(signal => PosixSignalRegistration.Create(signal, context =>
        {
            context.Cancel = true;
            signals.Enqueue(context.Signal);
            received.Enqueue(context.Signal);
            interrupted.Cancel();
        })).ToList();
        try
        {
            await using var system = await ConnectAsync(run, interrupted.Token);
            var (acquired, wasRefused) = await AcquireAsync(run, system, name, options, wait, interrupted.Token);
            await using var held = acquired;
            if (held is null)
            {
                return run.HasDetailedExitCodes && (wasRefused || await IsHeldByOtherAsync(system, name, interrupted.Token))
                    ? ExitCode.ConditionFalse
                    : ExitCode.NotAcquired;
            }
            using var command = LockedCommand.Start(job.Program, job.Arguments, name, held.Token, interrupted.Token);
            if (await command.RunAsync(held, options.Times.Interval, signals, job.AwaitsChildren) is { } exitCode)
            {
                if (command.IsAnyLeft())
                {
                    await run.Error.WriteLineAsync(
                        $"{run.Name}: background processes of the command go on without the lock '{name}'. {WaitForChildren} keeps it for them.");
                }
                return exitCode;
            }
            await run.Error.WriteLineAsync(
                $"{run.Name}: the lock '{name}' was lost, so the command was ended. Does a majority of the nodes run ('paxos status'), "
                + "and does your user still have the permission?");
            return ExitCode.LockLost;
        }
        catch (NotAppliedException e) when (e.Reason is NotAppliedReason.Forbidden or NotAppliedReason.QuotaExceeded)
        {
            await run.Error.WriteLineAsync($"{run.Name}: {e.Message}");
            return ExitCode.Refused;
        }
        finally
        {
            handlers.ForEach(handler => handler.Dispose());
        }
    }

    // Returns a client for the cluster of the first node that answers.
    private static async Task<ClientSystem> ConnectAsync(ClientRun run, CancellationToken ct)
    {
        using var client = run.Connect();
        var problems = new List<string>();
        await foreach (var (endpoint, answer) in SideBySide.AskAsync(run.Endpoints, client.StatusAsync, ct))
        {
            var status = answer.Status;
            if (status is { Groups: [var first, ..] groups } && groups.Any(group => group.Group == LeaseGroup.Name))
                return new ClientSystem(first.Configuration.Voters.Select(voter => voter.Address), run.AppSettings(endpoint, status));
            if (answer.IsRefused)
                throw new UsageException($"{answer.Endpoint} refuses this user: {answer.Problem}{(run.Tls.Certificate is null ? " This command needs --certificate." : "")}");
            if (status is { Groups.Count: > 0 })
                throw NoLocks();
            problems.Add($"{answer.Endpoint}: {answer.Problem ?? status?.Reason ?? "the node is starting"}");
        }
        ct.ThrowIfCancellationRequested();
        throw new UsageException($"{run.NobodyThere} {string.Join("; ", problems)}");
    }

    // Returns no lock if it was not acquired in time. WasRefused is true only if it is certain that another process had it.
    private static async Task<(IHeldLock? Held, bool WasRefused)> AcquireAsync(
        ClientRun run, ClientSystem system, string name, LockOptions options, TimeSpan? wait, CancellationToken ct)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct);
        if (wait is { } longest)
            limit.CancelAfter(longest == TimeSpan.Zero ? AnswerTimeout : longest);
        var @lock = system.Paxos.Lock(name, options);
        try
        {
            if (wait == TimeSpan.Zero)
            {
                var began = Stopwatch.GetTimestamp();
                var free = await @lock.TryAcquireAsync(limit.Token);
                if (free is null)
                    await run.Error.WriteLineAsync($"{run.Name}: the lock '{name}' is not free.");
                // After a late answer, null can also mean that this process has won, but could not confirm it.
                return (free, WasRefused: free is null && Stopwatch.GetElapsedTime(began) < options.Timeout / 2);
            }
            using var acquired = CancellationTokenSource.CreateLinkedTokenSource(limit.Token);
            var telling = TellWaitAsync(run, system, name, acquired.Token);
            try
            {
                return (await @lock.AcquireAsync(limit.Token), WasRefused: false);
            }
            finally
            {
                await acquired.CancelAsync();
                await telling;
            }
        }
        catch (OperationCanceledException e) when (!ct.IsCancellationRequested)
        {
            // An inner exception means that the cluster did not answer.
            var why = e.InnerException is null ? "" : $" {e.Message}";
            await run.Error.WriteLineAsync($"{run.Name}: the lock '{name}' was not acquired in time.{why}");
            return (null, WasRefused: false);
        }
        catch (ArgumentException)
        {
            throw NoLocks();
        }
    }

    private static async Task<bool> IsHeldByOtherAsync(ClientSystem system, string name, CancellationToken ct)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct);
        limit.CancelAfter(AnswerTimeout);
        try
        {
            var keeper = LeaseKeeper.Of(system.Paxos);
            var state = await keeper.GetAsync(LeaseNames.Of(LeaseNames.Lock, name), limit.Token);
            return state.Ticket > 0 && !state.Owner.StartsWith($"{keeper.Platform.ProcessName}/", StringComparison.Ordinal);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return false;
        }
    }

    // Says after a while why the command has not started.
    private static async Task TellWaitAsync(ClientRun run, ClientSystem system, string name, CancellationToken ct)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct);
        string why;
        try
        {
            await Task.Delay(ShortWait, ct);
            limit.CancelAfter(AnswerTimeout);
            var state = await LeaseKeeper.Of(system.Paxos).GetAsync(LeaseNames.Of(LeaseNames.Lock, name), limit.Token);
            // The owner is MACHINE/PROCESS/NUMBER. This process may have got the lock, but not yet the answer.
            if (state.Owner.Split('/') is not [var machine, var process, _] || process == $"{Environment.ProcessId}")
                return;
            why = $"Process {process} on {machine} holds it.";
        }
        catch (OperationCanceledException e)
        {
            why = $"The cluster does not answer: {e.Message}";
        }
        if (!ct.IsCancellationRequested)
            await run.Error.WriteLineAsync($"{run.Name}: waiting for the lock '{name}'. {why}");
    }

    private static UsageException NoLocks() => new(
        "this cluster has no locks. Remove the setting paxos.leases = off on all nodes.");

    private sealed record Job(string Program, string[] Arguments, bool AwaitsChildren);
}
