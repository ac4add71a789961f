using System.CommandLine;
using System.Globalization;
using Paxos.Actors.Settings;
using Paxos.Cli.Input;
using Paxos.Cli.Primitives;
using Paxos.Cli.Terminals;
using Paxos.Verification.Simulation;

namespace Paxos.Verification.Cli;

/// <summary>The command <c>torture</c></summary>
internal static class TortureCommand
{
    public static Command Create()
    {
        var seed = NumberOption.Create("--seed", "Seed of the first simulation. The next ones count up from it", 1, 0, 1_000_000_000);
        var steps = NumberOption.Create("--steps", "Number of steps in all simulations together", 10_000_000, 1, 2_000_000_000);
        var cores = NumberOption.Create("--cores", "Number of simulations that run at the same time", Environment.ProcessorCount, 1, 1_024);
        var output = new PathOption("--out") { Description = "Directory for the file of a simulation that breaks an invariant", HelpName = "DIR", DefaultValueFactory = _ => "." };
        var protocol = ProtocolOption.Create(" [default: paxos, and both with --whole-nodes]");
        var replay = new PathOption("--replay") { Description = "Replay the simulation in this file step by step, and run no others", HelpName = "FILE" };
        var whole = new WholeNodesTorture();
        var command = new Command("torture", "Check the invariants of the protocol in simulated clusters with random faults ('storms')")
        {
            seed, steps, cores, protocol, output, replay, whole.IsOn, whole.Runs, whole.Minutes, whole.Events,
        };
        command.SetAction((parsed, ct) =>
        {
            if (parsed.GetValue(whole.IsOn))
            {
                DoubtfulInput.Unused(parsed, "with --whole-nodes", steps, output, replay);
                return whole.RunAsync(parsed, parsed.GetRequiredValue(seed), parsed.GetRequiredValue(cores), parsed.GetValue(protocol), ct);
            }

            DoubtfulInput.Unused(parsed, "without --whole-nodes", whole.Runs, whole.Minutes, whole.Events);
            if (parsed.GetValue(replay) is { } file)
            {
                DoubtfulInput.Unused(parsed, "with --replay", seed, steps, cores, protocol, output);
                return ReplayAsync(file, parsed.InvocationConfiguration.Output, ct);
            }
            return RunAsync(
                parsed.GetRequiredValue(seed),
                parsed.GetRequiredValue(steps),
                parsed.GetRequiredValue(cores),
                parsed.GetValue(protocol) ?? ProtocolNames.Paxos,
                parsed.GetRequiredValue(output),
                Terminal.Of(parsed),
                ct);
        });
        return command;
    }

    private static async Task<int> RunAsync(int seed, int steps, int cores, string protocol, string directory, Terminal terminal, CancellationToken ct)
    {
        var output = terminal.Output;
        if (!Directory.Exists(directory))
            throw new UsageException($"--out: there is no directory '{directory}'.");
        CheckWritable(directory);
        SimulationOptions Draw(int number) => SimulationOptions.DrawAny(number) with { Protocol = protocol };
        var result = await Task.Run(() => Torture.Run(seed, steps, cores, Draw, new ProgressLines(terminal, steps), ct: ct), CancellationToken.None);
        await output.WriteAsync(Describe(result));
        if (result.Broken is not { Broken: { } broken } storm)
        {
            var (exitCode, verdict) = Verdict(result, ct.IsCancellationRequested);
            await output.WriteLineAsync(verdict);
            return exitCode;
        }
        await output.WriteLineAsync($"seed {storm.Seed}: {broken}");
        await output.WriteLineAsync("Looking for a storm with fewer faults that breaks it too ...");
        terminal.Progress.Show("looking for fewer faults");
        var smallest = await Task.Run(() => Shrinking.Shrink(storm.Seed, Draw(storm.Seed), ct), CancellationToken.None);
        var path = Path.Combine(directory, string.Create(CultureInfo.InvariantCulture, $"torture-{storm.Seed}.json"));
        await File.WriteAllTextAsync(path, smallest.Write(), CancellationToken.None);
        await output.WriteLineAsync($"{smallest.Options.Faults!.Count} of {storm.Faults.Count} faults are enough to break {smallest.Breaks}: {smallest.What}");
        await output.WriteLineAsync($"To replay this storm step by step: {VerificationProgram.Launch} torture --replay {path}");
        return ExitCode.Refused;
    }

    /// <summary>Returns the exit code and the last line of a campaign that broke no invariant.</summary>
    internal static (int ExitCode, string Line) Verdict(TortureResult result, bool wasStopped) => result.Never.Count() switch
    {
        _ when wasStopped => (ExitCode.Refused, "Incomplete: the run was stopped before its last step."),
        0 => (ExitCode.Done, "No invariant was broken."),
        // A situation that never happened was not tested.
        var never => (ExitCode.Refused, string.Create(
            CultureInfo.InvariantCulture,
            $"Incomplete: the invariants held, but {never} of the rare events never happened. Run more --steps.")),
    };

    // Called before the campaign. Otherwise a result that took hours could be lost at the end.
    private static void CheckWritable(string directory)
    {
        try
        {
            using var probe = new FileStream(
                Path.Combine(directory, Path.GetRandomFileName()), FileMode.CreateNew, FileAccess.Write, FileShare.None, bufferSize: 1, FileOptions.DeleteOnClose);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"--out: no file can be written into '{directory}': {e.Message}");
        }
    }

    private static async Task<int> ReplayAsync(string file, TextWriter output, CancellationToken ct)
    {
        StormFile storm;
        try
        {
            storm = StormFile.Parse(await File.ReadAllTextAsync(file, ct));
        }
        catch (FormatException e)
        {
            throw new UsageException($"--replay: {file} is not a file that 'torture' wrote: {e.Message}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"--replay: {e.Message}");
        }
        var result = await Task.Run(storm.Replay, CancellationToken.None);
        foreach (var line in result.Trace)
            await output.WriteLineAsync(line);
        await output.WriteLineAsync(result.Broken switch
        {
            null => $"No invariant is broken any more. When the file was written, the storm broke {storm.Breaks}: {storm.What}",
            { } broken => broken.ToString(),
        });
        return result.Broken is null ? ExitCode.Done : ExitCode.Refused;
    }

    private static string Describe(TortureResult result)
    {
        var text = new StringWriter(CultureInfo.InvariantCulture);
        text.Write(RareEventTable.Of(result.Sometimes));
        var rate = result.Steps / Math.Max(result.Elapsed.TotalSeconds, 0.001);
        text.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{result.Seeds:N0} storms, seeds {result.First}..{result.First + result.Seeds - 1}, {result.Steps:N0} steps in {result.Elapsed.TotalSeconds:N1} s ({rate:N0} steps/s)."));
        return text.ToString();
    }

    private sealed class ProgressLines(Terminal terminal, int steps) : IProgress<TortureProgress>
    {
        private long next = Environment.TickCount64 + 5_000;

        public void Report(TortureProgress value)
        {
            terminal.Progress.Show(() => $"{value.Seeds:N0} simulations, {value.Steps:N0} of {steps:N0} steps");
            if (terminal.Progress.IsVisible || Environment.TickCount64 < next)
                return;
            next = Environment.TickCount64 + 5_000;
            terminal.Error.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{value.Seeds:N0} storms, {value.Steps:N0} steps"));
        }
    }
}
