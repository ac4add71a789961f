using System.CommandLine;
using System.Diagnostics;
using Paxos.Actors.Storage;
using Paxos.Cli.Input;
using Paxos.Cli.Primitives;
using Paxos.Cli.Terminals;
using Paxos.TestKit.Runtime;
using Paxos.Verification.Campaign;
using static System.FormattableString;

namespace Paxos.Verification.Cli;

/// <summary>The command <c>torture --whole-nodes</c></summary>
internal sealed class WholeNodesTorture
{
    private const int DefaultRuns = 200;
    private const int MaxRuns = 1_000_000_000;

    public Option<bool> IsOn { get; } = new("--whole-nodes")
    {
        Description = "Simulate whole nodes with their real actors and files, with clients and an operator, instead of the protocol alone",
    };

    public Option<int?> Runs { get; } = NumberOption.CreateOptional(
        "--runs", $"With --whole-nodes: number of simulations [default: {DefaultRuns}, or as many as --minutes allows]", 1, MaxRuns);

    public Option<int?> Minutes { get; } = NumberOption.CreateOptional(
        "--minutes", "With --whole-nodes: begin no simulation after this many minutes", 1, 10_000);

    public Option<bool> Events { get; } = new("--events") { Description = "With --whole-nodes: run only the first seed, and print all its events" };

    /// <param name="protocol">Null: each seed chooses.</param>
    public async Task<int> RunAsync(ParseResult parsed, int seed, int cores, string? protocol, CancellationToken ct)
    {
        var (terminal, minutes, showsEvents) = (Terminal.Of(parsed), parsed.GetValue(Minutes), parsed.GetValue(Events));
        if (showsEvents)
            DoubtfulInput.Unused(parsed, "with --events", Runs, Minutes);
        var runs = showsEvents ? 1 : parsed.GetValue(Runs) ?? (minutes is null ? DefaultRuns : MaxRuns);
        Action<RunEvent>? observer = showsEvents ? each => terminal.Output.WriteLine(EventChart.Describe(each)) : null;
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
        ending.CancelAfter(minutes is null ? Timeout.InfiniteTimeSpan : TimeSpan.FromMinutes(minutes.Value));
        var (began, done) = (Stopwatch.GetTimestamp(), 0);
        var result = await NodeCampaign.RunAsync(seed, runs, cores, RunSeedAsync, ending.Token);
        if (result.Failed?.Run.Failure is TemporaryFileException unusable)
            throw new UsageException(unusable.Message);

        if (result.Failed is null && !showsEvents)
            await terminal.Output.WriteAsync(RareEventTable.Of(result.Counts));
        await terminal.Output.WriteLineAsync(
            Invariant($"{result.Runs:N0} runs, seeds {seed}..{seed + result.Runs - 1}, {result.Steps:N0} steps and {result.VirtualTime.TotalHours:N2} virtual hours ")
            + Invariant($"in {Stopwatch.GetElapsedTime(began).TotalSeconds:N1} s. Digest of the traces: {result.Digest:x16}."));
        var (exitCode, verdict) = result.Failed is { } failed ? (ExitCode.Refused, Describe(failed, protocol)) : Verdict(result, showsEvents, ct);
        await terminal.Output.WriteLineAsync(verdict);
        return exitCode;

        async Task<CampaignRunResult> RunSeedAsync(int next)
        {
            var run = await CampaignRun.RunAsync(next, protocol, observer);
            var count = Interlocked.Increment(ref done);
            terminal.Progress.Show(() => $"{count:N0} simulations");
            if (!terminal.Progress.IsVisible && count % 100 == 0)
                await terminal.Error.WriteLineAsync(Invariant($"{count:N0} runs"));
            if (count == 1 && run.Run.WhyNotRepeatable is { } why)
                await terminal.Error.WriteLineAsync($"Warning: with this version of .NET, a seed does not repeat its run ({why}).");
            return run;
        }
    }

    private static (int ExitCode, string Line) Verdict(NodeCampaignResult result, bool isReplay, CancellationToken ct) => result.Never.Count() switch
    {
        _ when ct.IsCancellationRequested => (ExitCode.Refused, "Incomplete: the campaign was stopped before its last run."),
        // A situation that never happened was not tested.
        > 0 and var never when !isReplay =>
            (ExitCode.Refused, Invariant($"Incomplete: the invariants held, but {never} of the rare events never happened. Use more --runs.")),
        _ => (ExitCode.Done, "No invariant was broken."),
    };

    private static string Describe(CampaignRunResult failed, string? protocol)
    {
        var (run, failure) = (failed.Run, failed.Run.Failure!);
        var reason = failure is ViolationException or SimulationException ? failure.Message : failure.ToString();
        return $"\n{run.Report}\n"
            + Invariant($"seed {run.Seed} ({failed.Plan}), at {run.Elapsed.TotalSeconds:0.0000} s: {reason}\n")
            + Invariant($"To see all its events: {VerificationProgram.Launch} torture --whole-nodes --seed {run.Seed} --events{(protocol is null ? "" : $" --protocol {protocol}")}");
    }
}
