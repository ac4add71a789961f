using System.CommandLine;
using System.Text.Json;

namespace Paxos.Cli.Commands;

/// <param name="Token">The token of the user. Null: there is none.</param>
internal sealed record ClientRun(
    string Name, IReadOnlyList<Uri> Endpoints, bool Json, TlsFiles Tls, string? Token, Terminal Terminal)
{
    public string NobodyThere => Cluster is null
        ? "none of --endpoints could be reached. Is a cluster running ('paxos up')? Are these the addresses that it printed?"
        : $"none of --endpoints has answered as a node of the cluster '{Cluster}'.";

    /// <inheritdoc cref="NodeClient.Cluster"/>
    public string? Cluster { get; init; }

    /// <summary>True if the user has named no endpoints, so they are those that <c>paxos up</c> may have.</summary>
    public bool HasDefaultEndpoints { get; init; }

    public TextWriter Output => Terminal.Output;

    public TextWriter Error => Terminal.Error;

    public NodeClient Connect() => new(Tls, Token) { Cluster = Cluster };

    /// <summary>Asks one node after another, and prints the answer or the failure.</summary>
    /// <param name="lines">The output without --json.</param>
    /// <returns>The answer is null after a failure.</returns>
    public async Task<(int Code, T? Answer)> AskAsync<T>(JsonRequest<T> request, Func<T, IEnumerable<string>> lines, CancellationToken ct)
        where T : class
    {
        using var node = Connect();
        var outcome = await EndpointRound.RunAsync(node, Endpoints, (endpoint, token) => node.SendAsync(endpoint, request, token), ct);
        return await ReportAsync(request, outcome, lines);
    }

    /// <summary>Prints the answer or the failure.</summary>
    /// <inheritdoc cref="AskAsync"/>
    public async Task<(int Code, T? Answer)> ReportAsync<T>(JsonRequest<T> request, Outcome outcome, Func<T, IEnumerable<string>> lines)
        where T : class
    {
        if (outcome.Answer is not Answer.Document<T> { Content: var answer })
        {
            return request.Method == HttpMethod.Get
                ? (await FailReadAsync(outcome, "the read got no answer. Reading again is safe:", "no node could read. Try again later:"), null)
                : (await FailAsync(outcome, "it is not known whether this was applied:", "not applied, for certain. Try again later:"), null);
        }
        foreach (var line in Json ? [JsonSerializer.Serialize(answer, request.Answer)] : lines(answer).Select(Printable.Line))
            await Output.WriteLineAsync(line);
        return (ExitCode.Done, answer);
    }

    public async Task<int> FailReadAsync(Outcome outcome, string unknown, string refused)
    {
        var code = await FailAsync(outcome, unknown, refused);
        // With an endpoint, a node has answered that the request is invalid or forbidden.
        return outcome.Endpoint is null ? ExitCode.NotServed : code;
    }

    public async Task<int> FailAsync(Outcome outcome, string unknown, string refused)
    {
        await Error.WriteLineAsync($"{Name}: " + outcome.ExitCode switch
        {
            ExitCode.Unknown => unknown,
            ExitCode.ConditionFalse => "a condition does not hold, so nothing was written:",
            ExitCode.Refused when outcome.Endpoint is not null => "the node refused the request:",
            ExitCode.Refused => refused,
            _ when outcome.Endpoint is not null => "the request is invalid:",
            _ => NobodyThere,
        });
        foreach (var line in outcome.Said)
            await Error.WriteLineAsync(Printable.Line(line));
        return outcome.ExitCode;
    }
}

internal static class ClientCommand
{
    public static Command Create(
        string name, string description, IReadOnlyList<Symbol> symbols, Func<ParseResult, ClientRun, CancellationToken, Task<int>> run)
    {
        var options = new ClientOptions();
        var json = new Option<bool>("--json") { Description = "Print JSON" };
        var command = new Command(name, description);
        foreach (var symbol in symbols)
        {
            if (symbol is Argument argument)
                command.Add(argument);
            else
                command.Add((Option)symbol);
        }
        foreach (var option in options.All)
            command.Add(option);
        command.Add(json);
        command.SetAction((parsed, ct) => run(parsed, options.Read(parsed, parsed.GetValue(json)), ct));
        return command;
    }
}
