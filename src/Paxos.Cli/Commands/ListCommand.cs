using System.CommandLine;
using System.Text.Json.Serialization.Metadata;
using Paxos.Coordination;

namespace Paxos.Cli.Commands;

/// <summary><c>paxos list decisions|locks|leases|elections|sessions</c></summary>
internal static class ListCommand
{
    private const string Name = "list";
    private const string Sessions = "sessions";

    public static Command Create() => new(
        Name, "List decisions, locks, leases, elections or sessions. For registers, use 'paxos get --prefix'")
    {
        Of("decisions", "with their values", DataJson.Http.DecisionPage, page => page.Items.Select(item => $"{item.Name} {item.Value}"), page => page.Next),
        OfLeases("locks"),
        OfLeases("leases"),
        OfLeases("elections"),
        OfSessions(Sessions),
    };

    /// <summary>Returns the command that lists the sessions, under this name.</summary>
    public static Command OfSessions(string name) =>
        Of(Sessions, "with their keys", DataJson.Http.SessionPage, page => page.Items.Select(Line), page => page.Next, name);

    private static Command OfLeases(string kind) =>
        Of(kind, "with their holders and waiters", DataJson.Http.LeasePage, page => page.Items.Select(Line), page => page.Next);

    /// <param name="lines">Returns one line for each item.</param>
    private static Command Of<TPage>(
        string kind,
        string details,
        JsonTypeInfo<TPage> type,
        Func<TPage, IEnumerable<string>> lines,
        Func<TPage, string?> next,
        string? name = null)
        where TPage : class
    {
        var prefix = new Option<string?>("--prefix") { Description = "Only names that begin with P", HelpName = "P" };
        var limit = NumberOption.CreateOptional("--limit", "Print at most N. 0: all", 0, int.MaxValue);
        return ClientCommand.Create(
            name ?? kind,
            $"Print the {kind} {details}, one per line",
            kind == Sessions ? [limit] : [prefix, limit],
            async (parsed, run, ct) =>
            {
                var (left, after) = (parsed.GetValue(limit) is > 0 and int most ? most : int.MaxValue, "");
                var filter = kind == Sessions ? "" : $"prefix={Uri.EscapeDataString(parsed.GetValue(prefix) ?? "")}&";
                while (true)
                {
                    var target = $"/v1/{kind}?{filter}limit={Math.Min(left, RegisterInputs.MaxLimit)}{after}";
                    var (code, page) = await run.AskAsync(new JsonRequest<TPage>(HttpMethod.Get, target, type), lines, ct);
                    if (page is null || next(page) is not { } last || (left -= lines(page).Count()) == 0)
                        return code;
                    after = $"&after={Uri.EscapeDataString(last)}";
                }
            });
    }

    private static string Line(SessionItem item) => FormattableString.Invariant($"{item.Id} timeout {item.Timeout}s")
        + (item.User.Length > 0 ? $", user {item.User}" : "")
        + (item.Keys.Count > 0 ? $": {string.Join(", ", item.Keys)}" : ", no keys")
        + (item.MoreKeys ? " and more" : "");

    private static string Line(LeaseListItem item) =>
        $"{item.Name}: {(item.Holder is null ? "no holder" : $"held by {item.Holder}, token {item.Token}")}"
        + (item.Value.Length > 0 ? $", value {item.Value}" : "")
        + (item.Waiting > 0 ? $"; {item.Waiting} waiting: {string.Join(", ", item.Waiters)}" : "");
}
