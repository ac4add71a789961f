using Paxos.Actors.Json;
using Paxos.Actors.Registers;

namespace Paxos.Actors.StateMachines;

/// <summary>Collects all reasons to refuse a machine, so that one start shows them together. Each has its remedy.</summary>
internal static class MachineProblems
{
    private const string DataKey = "Problems";

    private const string ResultsMustAgree =
        "If the machine has data already, read docs/operations/upgrade.md first, because all nodes must encode results alike.";

    /// <summary>Returns the exception with which a machine's constructor refuses its state.</summary>
    public static ArgumentException OfConstructor(string[] problems) => new(Join(problems)) { Data = { [DataKey] = problems } };

    /// <summary>Returns the problems of the state and the fields.</summary>
    public static IEnumerable<string> OfMachine<TCommand, TResult>(Func<StateMachine<TCommand, TResult>> create)
    {
        using var reading = new MachineReading();
        try
        {
            return create().DataProblems;
        }
        catch (ArgumentException e) when (e.Data[DataKey] is string[] problems)
        {
            return problems;
        }
    }

    /// <summary>Returns why JSON cannot read a command or a result.</summary>
    public static IEnumerable<string> OfCalls<TCommand, TResult>(ICodec<TCommand> commands, ICodec<TResult> results) =>
        [.. (commands as JsonCodec<TCommand>)?.UnreadableMembers ?? [], .. (results as JsonCodec<TResult>)?.UnreadableMembers ?? []];

    /// <summary>Returns why JSON would change a result or a notification.</summary>
    public static IEnumerable<string> OfResults<T>(ICodec<T> results) => results is JsonCodec<T> { TypeProblems: var losses } json
        ? losses.Select(loss => $"{loss} {ResultsMustAgree}").Concat(json.TypeChanges.Except(losses))
        : [];

    /// <summary>Returns the message that refuses a machine, or null if there is no problem.</summary>
    public static string? Refusal(string machine, IEnumerable<string> problems) =>
        problems.Distinct().ToArray() is [_, ..] all ? $"The state machine '{machine}' would lose data. {Join(all)}" : null;

    private static string Join(string[] problems) => problems is [var only]
        ? only
        : $"There are {problems.Length} problems:{string.Concat(problems.Select(each => $"{Environment.NewLine}- {each}"))}";
}
