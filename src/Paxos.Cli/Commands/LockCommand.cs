using System.Collections.Concurrent;
using System.CommandLine;
using System.Runtime.InteropServices;
using Paxos.Coordination;

namespace Paxos.Cli.Commands;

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
            var client = clientOptions.Read(parsed, json: false);
            var words = parsed.GetRequiredValue(run);
            var lockName = parsed.GetRequiredValue(name);
            // The parser takes an unknown option for an argument.
            if (Array.Find([lockName, words[0]], word => word.StartsWith('-')) is { } unknown)
                throw new UsageException(ParseProblems.NoOption(parsed, unknown));
            if (lockName.Length == 0)
                throw new UsageException("NAME is empty: give the lock a name.");
            if (lockName is "." or "..")
                throw new UsageException($"NAME: a URL cannot name the lock '{lockName}'. Choose another name.");
            ArgumentText.Value("NAME", lockName, MaxNameBytes);
            try
            {
                var program = ProgramFile.Find(words[0]);
                var signals = new ConcurrentQueue<PosixSignal>();
                var job = new Job(program, words[1..], AwaitsChildren: !parsed.GetValue(children));
                var code = await RunAsync(client, lockName, parsed.GetValue(timeout) ?? byDefault, parsed.GetValue(wait), job, signals);
                foreach (var signal in signals.Where(signal => code == UnixSignals.ExitCodeOf(signal) && !OperatingSystem.IsWindows()))
                    UnixSignals.DieOf(signal);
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
        ClientRun run, string name, TimeSpan timeout, TimeSpan? wait, Job job, ConcurrentQueue<PosixSignal> received)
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
        var readsProc = OperatingSystem.IsLinux();
        var preparing = Task.Run(() => LockedCommand.Prepare(readsProc));
        var isStarted = false;
        try
        {
            using var node = run.Connect();
            await using var claim = new LockClaim(node, run.Endpoints, name, timeout);
            var waiting = new LockWait(claim, name, line => run.Error.WriteLine(Printable.Line($"{run.Name}: {line}")), run.NobodyThere);
            if (await waiting.AcquireAsync(wait, interrupted.Token) is not ExitCode.Done and var failure)
                return failure;
            var guard = await preparing;
            if (!claim.IsHeld)
            {
                await run.Error.WriteLineAsync($"{run.Name}: the lock '{name}' was lost before the command could start.");
                return ExitCode.LockLost;
            }
            using var command = LockedCommand.Start(guard, job.Program, job.Arguments, name, claim.Token, readsProc, interrupted.Token);
            isStarted = true;
            if (await command.RunAsync(() => claim.IsHeld, claim.Margin, signals, job.AwaitsChildren) is { } exitCode)
                return exitCode;
            var why = claim.Refusal ?? "Does a majority of the nodes run ('paxos status')?";
            await run.Error.WriteLineAsync($"{run.Name}: the lock '{name}' was lost, so the command was ended. {why}");
            if (!await command.EndAfterLossAsync())
                claim.LeaveToExpire();
            return ExitCode.LockLost;
        }
        catch (OperationCanceledException) when (received.TryPeek(out var signal))
        {
            return UnixSignals.ExitCodeOf(signal);
        }
        finally
        {
            if (!isStarted && await preparing is { } unused)
            {
                unused.Dismiss();
                unused.Dispose();
            }
            handlers.ForEach(handler => handler.Dispose());
        }
    }

    private sealed record Job(string Program, string[] Arguments, bool AwaitsChildren);
}
