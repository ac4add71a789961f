using System.CommandLine;
using System.Diagnostics;
using System.Text.Json;
using Paxos.Actors.Decisions;

namespace Paxos.Cli.Commands;

/// <summary><c>paxos wait NAME</c></summary>
internal static class WaitCommand
{
    // A longer request would not notice a node that hangs.
    private static readonly TimeSpan EachWait = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    public static Command Create()
    {
        var name = new Argument<string>("NAME") { Description = "Name of the decision, like t-shirt/color (1 to 512 bytes)" };
        var timeout = new DurationOption(
            "--timeout", "How long to wait. 0: only read the decision [default: no limit]", TimeSpan.Zero, Decision.Wait.MaxTimeout);
        var raw = RegisterArguments.Raw();
        return ClientCommand.Create(
            "wait",
            "Wait until a value is decided for a name, and print it",
            [name, timeout, raw],
            (parsed, run, ct) =>
                RunAsync(run, parsed.GetRequiredValue(name), parsed.GetValue(timeout) ?? TimeSpan.MaxValue, parsed.GetValue(raw), ct));
    }

    private static async Task<int> RunAsync(ClientRun run, string name, TimeSpan timeout, bool isRaw, CancellationToken ct)
    {
        ArgumentText.Name("NAME", name);
        if (isRaw && run.Json)
            throw new UsageException("--raw prints one value and nothing else, so it excludes --json.");
        var outcome = await WaitAsync(run, name, timeout, ct);
        switch (outcome.Answer)
        {
            case Answer.Decided decided when run.Json:
                var report = new WaitReport(name, decided.Value, outcome.Endpoint!.ToText());
                await run.Output.WriteLineAsync(JsonSerializer.Serialize(report, TerminalJson.Indented.WaitReport));
                return ExitCode.Done;
            case Answer.Decided decided when isRaw:
                run.Terminal.WriteRaw(decided.Bytes);
                return ExitCode.Done;
            case Answer.Decided decided:
                run.Terminal.WriteValue(decided.Value);
                return ExitCode.Done;
            case Answer.Absent:
                await run.Error.WriteLineAsync(Printable.Line($"{run.Name}: nothing is decided for '{name}' yet."));
                return ExitCode.NotDecided;
            default:
                return await run.FailReadAsync(outcome, "no node could tell whether the name is decided:", "no node could wait:");
        }
    }

    // Once a node has been reached, the wait goes on through outages.
    private static async Task<Outcome> WaitAsync(ClientRun run, string name, TimeSpan timeout, CancellationToken ct)
    {
        using var client = run.Connect();
        var since = Stopwatch.GetTimestamp();
        for (var isFirst = true; ; isFirst = false)
        {
            var patience = TimeSpan.FromTicks(Math.Clamp((timeout - Stopwatch.GetElapsedTime(since)).Ticks, 0, EachWait.Ticks));
            var outcome = await EndpointRound.RunAsync(
                client, run.Endpoints, (node, each) => client.WaitAsync(node, name, patience, each), longer: default, isRead: true, ct);
            var isFinal = outcome is { Answer: Answer.Decided } or { Answer: null, Endpoint: not null };
            if (isFinal || (isFirst && outcome.ExitCode == ExitCode.Usage) || Stopwatch.GetElapsedTime(since) >= timeout)
                return outcome;
            await Task.Delay(Pause, ct);
        }
    }
}
