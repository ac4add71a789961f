using System.CommandLine;
using System.Text.Json.Serialization.Metadata;
using Paxos.Coordination;
using Paxos.Node.Client;
using Paxos.Node.Http;

namespace Paxos.Node.Commands;

/// <summary><c>paxos list decisions|locks|leases|elections</c></summary>
internal static class ListCommand
{
    private const string Name = "list";

    public static Command Create() => new(Name, "List decisions, locks, leases or elections. For registers, use 'paxos get --prefix'")
    {
        Of("decisions", "with their values", Json.Http.DecisionPage, page => page.Items.Select(item => $"{item.Name} {item.Value}"), page => page.Next),
        OfLeases("locks"),
        OfLeases("leases"),
        OfLeases("elections"),
    };

    private static Command OfLeases(string kind) =>
        Of(kind, "with their holders and waiters", Json.Http.LeasePage, page => page.Items.Select(Line), page => page.Next);

    /// <param name="lines">Returns one line for each item.</param>
    private static Command Of<TPage>(string kind, string details, JsonTypeInfo<TPage> type, Func<TPage, IEnumerable<string>> lines, Func<TPage, string?> next)
        where TPage : class
    {
        var prefix = new Option<string?>("--prefix") { Description = "Only names that begin with P", HelpName = "P" };
        var limit = NumberOption.CreateOptional("--limit", "Print at most N. 0: all", 0, int.MaxValue);
        return ClientCommand.Create(
            kind,
            $"Print the {kind} {details}, one per line",
            [prefix, limit],
            async (parsed, run, ct) =>
            {
                var (left, after) = (parsed.GetValue(limit) is > 0 and int most ? most : int.MaxValue, "");
                while (true)
                {
                    var target = $"/v1/{kind}?prefix={Uri.EscapeDataString(parsed.GetValue(prefix) ?? "")}&limit={Math.Min(left, RegisterRoutes.MaxLimit)}{after}";
                    var (code, page) = await run.AskAsync(new JsonRequest<TPage>(HttpMethod.Get, target, type), lines, ct);
                    if (page is null || next(page) is not { } last || (left -= lines(page).Count()) == 0)
                        return code;
                    after = $"&after={Uri.EscapeDataString(last)}";
                }
            },
            Name);
    }

    private static string Line(LeaseListItem item) =>
        $"{item.Name}: {(item.Holder is null ? "no holder" : $"held by {item.Holder}, token {item.Token}")}"
        + (item.Value.Length > 0 ? $", value {item.Value}" : "")
        + (item.Waiting > 0 ? $"; {item.Waiting} waiting: {string.Join(", ", item.Waiters)}" : "");
}
