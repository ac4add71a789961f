using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Paxos.Actors.Registers;

namespace Paxos.Cli.Commands;

/// <summary><c>paxos get KEY</c>, <c>paxos get --prefix P</c></summary>
internal static class GetCommand
{
    private const string Unknown = "the read got no answer. Reading again is safe:";
    private const string Refused = "no node could read. Try again later, or another node:";

    public static Command Create()
    {
        var key = RegisterArguments.OptionalKey();
        var prefix = RegisterArguments.Prefix("Print all registers whose keys begin with P, one per line: version, key, value");
        var local = new Option<bool>("--local") { Description = "Read the node's own copy, which may be out of date" };
        var version = new Option<bool>("--version") { Description = "Also print the version, on the line before the value" };
        var raw = RegisterArguments.Raw();
        var keysOnly = new Option<bool>("--keys-only") { Description = "With --prefix: print only the keys" };
        var count = new Option<bool>("--count") { Description = "With --prefix: print only the number of registers" };
        var limit = NumberOption.CreateOptional("--limit", "With --prefix: print at most N registers. 0: all", 0, int.MaxValue);
        return ClientCommand.Create(
            "get",
            "Print the value of a register",
            [key, prefix, local, version, raw, keysOnly, count, limit],
            (parsed, run, ct) =>
            {
                var consistency = parsed.GetValue(local) ? Consistency.Local : Consistency.Linearizable;
                var (what, isPrefix) = RegisterArguments.KeyOrPrefix(parsed, key, prefix);
                if (parsed.GetValue(raw) && (isPrefix || run.Json || parsed.GetValue(version)))
                    throw new UsageException("--raw prints one value and nothing else, so it excludes --prefix, --json and --version.");
                if (parsed.GetValue(count) && (parsed.GetValue(keysOnly) || parsed.GetValue(limit) is not null))
                    throw new UsageException("--count prints one number, so it excludes --keys-only and --limit.");
                if (isPrefix)
                {
                    DoubtfulInput.Unused(parsed, "with --prefix, whose lines begin with the version unless you ask for less", version);
                    var listing = new Listing(parsed.GetValue(keysOnly), parsed.GetValue(count), parsed.GetValue(limit) is > 0 and var most ? most : null);
                    return RangeAsync(run, what, consistency, listing, ct);
                }
                if (((Option[])[keysOnly, count, limit]).FirstOrDefault(option => parsed.GetResult(option) is { Implicit: false }) is { } ofPrefix)
                    throw new UsageException($"{ofPrefix.Name} needs --prefix.");
                return RunAsync(run, what, consistency, parsed.GetValue(version), parsed.GetValue(raw), ct);
            });
    }

    private static async Task<int> RunAsync(ClientRun run, string key, Consistency consistency, bool withVersion, bool isRaw, CancellationToken ct)
    {
        using var node = run.Connect();
        var client = new RegisterClient(node);
        var outcome = await EndpointRound.RunAsync(node, run.Endpoints, (endpoint, token) => client.ReadAsync(endpoint, key, consistency, token), ct);
        if (outcome.Answer is Answer.Absent)
        {
            await run.Error.WriteLineAsync($"{run.Name}: nothing is at '{key}'.");
            return ExitCode.Refused;
        }
        if (outcome.Answer is not Answer.Found found)
            return await FailAsync(run, outcome);
        if (isRaw)
        {
            run.Terminal.WriteRaw(found.Value);
            return ExitCode.Done;
        }
        if (run.Json)
        {
            var report = new RegisterReport(key, found.Version, found.Value, outcome.Endpoint!.ToText()) { Session = found.Session };
            await run.Output.WriteLineAsync(JsonSerializer.Serialize(report, TerminalJson.Indented.RegisterReport));
            return ExitCode.Done;
        }
        if (ArgumentText.Text(found.Value) is not { } text)
            throw new UsageException($"the value of '{key}' is not UTF-8: --json prints it in base64, and --raw as it is.");
        if (withVersion)
            await run.Output.WriteLineAsync(found.Version.ToString(CultureInfo.InvariantCulture));
        run.Terminal.WriteValue(text);
        return ExitCode.Done;
    }

    private static async Task<int> RangeAsync(ClientRun run, string prefix, Consistency consistency, Listing listing, CancellationToken ct)
    {
        using var node = run.Connect();
        var client = new RegisterClient(node);
        var (after, seen) = ((string?)null, 0);
        run.Terminal.Progress.Show(() => $"{seen:N0} registers read");
        do
        {
            var (begin, size) = (after, listing.IsCount
                ? RegisterInputs.MaxLimit
                : listing.Limit is { } most ? Math.Min(most - seen, RegisterInputs.MaxLimit) : (int?)null);
            var outcome = await EndpointRound.RunAsync(
                node, run.Endpoints, (endpoint, token) => client.RangeAsync(endpoint, prefix, begin, size, consistency, token), ct);
            if (outcome.Answer is not Answer.Page { Range: var page })
                return await FailAsync(run, outcome);
            if (!listing.IsCount)
                Print(run, page, listing.IsKeysOnly);
            (after, seen) = (page.Next, seen + page.Items.Count);
        }
        while (after is not null && seen != listing.Limit);
        if (listing.IsCount)
            await run.Output.WriteLineAsync(run.Json ? JsonSerializer.Serialize(new CountReport(seen), TerminalJson.Line.CountReport) : $"{seen}");
        return ExitCode.Done;
    }

    // Also without a permission, because a script would take 1 for a missing key.
    private static async Task<int> FailAsync(ClientRun run, Outcome outcome)
    {
        await run.FailAsync(outcome, Unknown, Refused);
        return ExitCode.NotServed;
    }

    private static void Print(ClientRun run, RangeDocument page, bool isKeysOnly)
    {
        // One page per line, for programs.
        if (run.Json)
        {
            var shown = isKeysOnly ? page with { Items = [.. page.Items.Select(item => item with { Value = null })] } : page;
            run.Output.WriteLine(JsonSerializer.Serialize(shown, TerminalJson.Line.RangeDocument));
            return;
        }
        foreach (var item in page.Items)
            run.Output.WriteLine(Printable.Line(isKeysOnly ? item.Key : $"{item.Version} {item.Key} {RegisterArguments.Print(item.Value)}"));
    }

    private sealed record Listing(bool IsKeysOnly, bool IsCount, int? Limit);
}
