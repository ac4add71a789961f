using System.Collections.Concurrent;
using System.CommandLine;
using System.Runtime.InteropServices;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Leases;
using Paxos.Coordination;
using Paxos.Node.Primitives;

namespace Paxos.Node.Cli;

/// <summary><c>paxos lock NAME COMMAND</c></summary>
internal static class LockCommand
{
    public const string Name = TypedArguments.ProgramCommand;

    private const int MaxNameBytes = 512;

    private static readonly PosixSignal[] Signals = [PosixSignal.SIGHUP, PosixSignal.SIGINT, PosixSignal.SIGQUIT, PosixSignal.SIGTERM];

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
        var children = new Option<bool>("--no-wait-for-children")
        {
            Description = "Release the lock when the command has ended, even if its background processes still run",
        };
        var clientOptions = new ClientOptions();
        var command = new Command(Name, "Run a command while holding a lock. All words after the command belong to it")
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
            try
            {
                var options = new LockOptions { Timeout = parsed.GetValue(timeout) ?? byDefault };
                var program = ProgramFile.Find(words[0]);
                var signals = new ConcurrentQueue<PosixSignal>();
                var job = new Job(program, words[1..], AwaitsChildren: !parsed.GetValue(children));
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
            var waiting = new LockWait(system, name, options, line => run.Error.WriteLineAsync($"{run.Name}: {line}"));
            var (acquired, failure) = await waiting.AcquireAsync(wait, interrupted.Token);
            await using var held = acquired;
            if (held is null)
                return failure;
            using var command = LockedCommand.Start(
                job.Program, job.Arguments, name, held.Token, readsProc: OperatingSystem.IsLinux(), interrupted.Token);
            if (await command.RunAsync(held, options.Times.Interval, signals, job.AwaitsChildren) is { } exitCode)
                return exitCode;
            await run.Error.WriteLineAsync(
                $"{run.Name}: the lock '{name}' was lost, so the command was ended. Does a majority of the nodes run ('paxos status'), "
                + "and does your user still have the permission?");
            command.EndAfterLoss();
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
                throw LockWait.NoLocks();
            problems.Add($"{answer.Endpoint}: {answer.Problem ?? status?.Reason ?? "the node is starting"}");
        }
        ct.ThrowIfCancellationRequested();
        throw new UsageException($"{run.NobodyThere} {string.Join("; ", problems)}");
    }

    private sealed record Job(string Program, string[] Arguments, bool AwaitsChildren);
}
