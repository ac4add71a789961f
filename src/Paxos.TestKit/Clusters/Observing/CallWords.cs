using Paxos.Actors.Decisions;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Platforms;
using Paxos.Protocol;
using Paxos.Protocol.Charts;
using Paxos.Protocol.Registers;

namespace Paxos.TestKit.Clusters;

/// <summary>Puts the calls of an app and their outcomes into words.</summary>
internal static class CallWords
{
    private const int MaxValue = 80;
    private const int MaxSteps = 4;

    public static string Of(AppCall call) => (call.Machine is null ? Request(call.Request) : $"{call.Machine}: {Cut(call.Request)}")
        + (call.IdempotencyKey is { } key ? $" with the idempotency key '{key}'" : "");

    public static string Answer(AppCall call, object? answer) => (call.Request, answer) switch
    {
        (RegisterCommand, Value result) when RegisterRefusal.In(result) is { } refusal => $"refused: {refusal.Kind}",
        (RegisterCommand.Put or RegisterCommand.Delete, Value result) => RegisterResult.Decode(result) is var written && written.Happened
            ? $"version {written.Version}"
            : $"nothing changed, the version is {written.Version}",
        (RegisterCommand.Transaction, Value result) => TransactionResult.Decode(result).Succeeded ? "done" : "a check has failed",
        (RegisterCommand, _) => "done",
        (RegisterQuery.Get, RegisterAnswer { Rows: [var row] }) => $"{Cut(row.Value)} (version {row.Version})",
        (_, RegisterAnswer found) => found.Rows.Count == 0 ? "nothing" : $"{found.Rows.Count} keys",
        (_, Decision.Decided decided) => Cut(decided.Value),
        (_, Decision.Failed failed) => $"failed: {failed.Failure}",
        (Decision.Read, null or Decision.Response) => "undecided",
        _ => Cut(answer),
    };

    public static string Failure(Exception failure) => failure switch
    {
        NotAppliedException { Reason: var reason } => $"{nameof(NotAppliedException)} ({reason})",
        // An app never gets these exceptions.
        _ when failure.GetType() is { IsVisible: false } type && type.Assembly == typeof(PaxosException).Assembly =>
            "not applied, so the library decides whether to repeat it",
        _ => failure.GetType().Name,
    };

    private static string Request(object request) => request switch
    {
        RegisterCommand.Put put => $"write '{put.Key}' = {Cut(put.Value)}{Guards(put)}",
        RegisterCommand.Delete delete => $"delete '{delete.Key}'{Guards(delete)}",
        RegisterCommand.Transaction all => "transaction" + Part("checks", all.If.Select(comparison => $"'{comparison.Key}'"))
            + Part("then", all.Then.Select(Request)) + Part("else", all.Else.Select(Request)),
        RegisterCommand.OfSession session => $"{session.GetType().Name} {session.Session}",
        RegisterCommand other => $"{other.GetType().Name} '{other.Key}'",
        RegisterQuery.Get get => $"read '{get.Key}'",
        RegisterQuery.Range range => $"list '{range.Prefix}'",
        Decision.Decide decide => $"decide '{decide.Name}' = {Cut(decide.Value)}",
        Decision.Request read => $"read the decision '{read.Name}'",
        _ => Cut(request),
    };

    private static string Part(string name, IEnumerable<string> items) =>
        string.Join(", ", items.Take(MaxSteps)) is { Length: > 0 } text ? $" [{name}: {text}]" : "";

    private static string Guards(RegisterCommand command) =>
        (command.Condition is { } version ? $" if the version is {version}" : command.Versions is null ? "" : " on a condition")
        + (command.Fence == 0 ? "" : $" with the token {command.Fence}");

    private static string Cut(object? value)
    {
        try
        {
            return ChartWords.Cut(value?.ToString() ?? "null", MaxValue);
        }
        // The app's ToString must not fail the app's call.
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return value!.GetType().Name;
        }
    }
}
