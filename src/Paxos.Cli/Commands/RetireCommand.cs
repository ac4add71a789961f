using System.CommandLine;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Cli.Commands;

/// <summary><c>paxos retire PREFIX --below NAME</c></summary>
internal static class RetireCommand
{
    // The node reads all names in the range first.
    private static readonly TimeSpan SurveyTime = TimeSpan.FromMinutes(30);

    public static Command Create()
    {
        var prefix = new Argument<string>("PREFIX") { Description = "Beginning of the names, like orders/" };
        var below = new Option<string?>("--below")
        {
            Description = "Retire the lower names of the same length as NAME, like orders/200 [default: PREFIX, and all names under it]",
            HelpName = "NAME",
        };
        var force = new Option<bool>("--force") { Description = "Allow a range that covers the newest decisions, or that has no --below" };
        var dryRun = new Option<bool>("--dry-run") { Description = "Only say what the range would cover" };
        return ClientCommand.Create(
            "retire",
            "Delete old decisions, and close their names forever. This cannot be undone",
            [prefix, below, force, dryRun],
            (parsed, run, ct) =>
            {
                var range = new RetiredRange(parsed.GetRequiredValue(prefix), parsed.GetValue(below));
                DoubtfulInput.Wildcard(parsed, prefix, range.Prefix);
                return RunAsync(run, range, parsed.GetValue(force), parsed.GetValue(dryRun), ct);
            });
    }

    private static async Task<int> RunAsync(ClientRun run, RetiredRange range, bool isForced, bool isDryRun, CancellationToken ct)
    {
        if (range.Problem is { } problem)
            throw new UsageException(Printable.Line(problem));
        var target = $"{RetirementRoute.Path}?prefix={Uri.EscapeDataString(range.Prefix)}"
            + (range.Below is null ? "" : $"&below={Uri.EscapeDataString(range.Below)}")
            + (isForced ? "&force=true" : "")
            + (isDryRun ? "&dry-run=true" : "");
        var request = new JsonRequest<RetirementDocument>(HttpMethod.Delete, target, DataJson.Http.RetirementDocument);
        using var client = run.Connect();
        var outcome = await EndpointRound.RunAsync(
            client, run.Endpoints, (node, each) => client.SendAsync(node, request, each), SurveyTime, isRead: isDryRun, ct);
        var (code, answer) = await run.ReportAsync(request, outcome, found => Lines(range, found));
        return answer?.Refusal is null ? code : ExitCode.Refused;
    }

    private static IEnumerable<string> Lines(RetiredRange range, RetirementDocument found)
    {
        yield return found.Retired ? $"Retired {range}." : $"This would retire {range}.";
        var has = found.Retired ? "had" : "has";
        yield return found.Count switch
        {
            0 => $"The range {has} no decisions that were not retired before.",
            1 => $"The range {has} one decision, '{found.Newest}'.",
            _ => FormattableString.Invariant($"The range {has} {found.Count} decisions. The newest is '{found.Newest}'."),
        };
        if (found.Refusal is not null)
            yield return $"It would be refused. {found.Refusal}";
    }
}
