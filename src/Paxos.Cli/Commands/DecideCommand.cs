using System.CommandLine;
using System.Text.Json;
using Paxos.Actors;

namespace Paxos.Cli.Commands;

/// <summary><c>paxos decide NAME VALUE</c></summary>
internal static class DecideCommand
{
    public static Command Create()
    {
        var name = new Argument<string>("NAME") { Description = "Name of the decision, like t-shirt/color (1 to 512 bytes)" };
        var value = new Argument<string>("VALUE") { Description = "Value to propose (1 to 65536 bytes). Use - to read it from standard input" };
        var raw = RegisterArguments.Raw();
        return ClientCommand.Create(
            "decide",
            "Propose a value for a name, and print the decided value",
            [name, value, raw],
            (parsed, run, ct) =>
            {
                var isLiteral = DoubtfulInput.IsLiteral(parsed, value);
                return RunAsync(run, parsed.GetRequiredValue(name), parsed.GetRequiredValue(value), isLiteral, parsed.GetValue(raw), ct);
            });
    }

    private static async Task<int> RunAsync(ClientRun run, string name, string text, bool isLiteral, bool isRaw, CancellationToken ct)
    {
        ArgumentText.Name("NAME", name);
        if (text.Length == 0)
            throw new UsageException("VALUE is empty: give at least one byte.");
        if (isRaw && run.Json)
            throw new UsageException("--raw prints one value and nothing else, so it excludes --json.");
        var value = text == "-" && !isLiteral
            ? await PipedAsync(run.Terminal, ct)
            : ArgumentText.Value("VALUE", text, PaxosExtension.MaxDecisionBytes);
        using var client = run.Connect();
        // A decision never changes, so several nodes may get the proposal.
        var outcome = await EndpointRound.RunAsync(client, run.Endpoints, (endpoint, token) => client.DecideAsync(endpoint, name, value, token), ct);
        if (outcome.Answer is not Answer.Decided decided)
        {
            return await run.FailAsync(
                outcome,
                $"it is not known what is decided for '{name}'. Asking again is safe, with the same value or another:",
                "not proposed, for certain. Try again later, or another node:");
        }
        if (run.Json)
        {
            var report = new DecideReport(name, decided.Value, decided.Mine, outcome.Endpoint!.ToText());
            await run.Output.WriteLineAsync(JsonSerializer.Serialize(report, TerminalJson.Indented.DecideReport));
        }
        else
        {
            if (isRaw)
                run.Terminal.WriteRaw(decided.Bytes);
            else
                run.Terminal.WriteValue(decided.Value);
            if (!decided.Mine)
                await run.Error.WriteLineAsync($"(another value had been decided for '{name}' before: yours was not taken)");
        }
        return decided.Mine ? ExitCode.Done : ExitCode.ConditionFalse;
    }

    private static async Task<byte[]> PipedAsync(Terminal terminal, CancellationToken ct)
    {
        var piped = terminal.Process.IsInputTerminal ? [] : await terminal.ReadInputAsync(PaxosExtension.MaxDecisionBytes, ct);
        if (piped.Length == 0)
            throw new UsageException("nothing was piped to this command. Pipe the value, or put -- before a - that is the value itself.");
        return ArgumentText.Text(piped) is null
            ? throw new UsageException("the standard input is not UTF-8. Other bytes have to be encoded first, in base64 for example.")
            : piped;
    }
}
