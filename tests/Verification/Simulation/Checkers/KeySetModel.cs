using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Registers;
using Paxos.TestKit.Histories;

namespace Paxos.Verification.Simulation;

/// <summary>A call that concerns the keys of one <see cref="KeySetModel"/>.</summary>
internal sealed class KeySetOperation(RegisterCommand command, long invokedUs) : ITimedOperation
{
    public RegisterCommand Command => command;

    public long InvokedUs => invokedUs;

    /// <summary>For an opening or a renewal: the session lives at least until this time.</summary>
    public long KeepsUntilUs { get; init; }

    /// <summary>This close stands for the expiry of the session. It has no caller and no answer.</summary>
    public bool IsExpiry { get; init; }

    public long? ReturnedUs { get; set; }

    /// <summary>In the words of <see cref="KeySetModel.Describe"/>.</summary>
    public string? Answer { get; set; }

    public override string ToString() => $"{Describe(command)} [{InvokedUs / 1000.0:0.0}-{ReturnedUs / 1000.0:0.0} ms]: {Answer ?? "unknown"}";

    private static string Describe(RegisterCommand command) => command is RegisterCommand.Transaction transaction
        ? $"if {transaction.If} then {string.Join(", ", transaction.Then.Select(Describe))} else {string.Join(", ", transaction.Else.Select(Describe))}"
        : $"{command.GetType().Name} {command.Key} {(command as RegisterCommand.Put)?.Value} session {command.Session} fence {command.Fence}";
}

/// <summary>
/// The sequential specification of a few keys with one prefix and one session. It shares no logic with the state machine. Each key ends with
/// its index. The model has no versions, so comparisons are about values and absence.
/// </summary>
/// <param name="KeptUntilUs">The session does not expire before this time.</param>
/// <param name="ExpiredUs">The earliest time at which the session has expired. No later operation has returned before it.</param>
internal readonly record struct KeySetModel(EquatableArray<KeySetModel.Cell> Cells, bool IsOpen, long KeptUntilUs = 0, long ExpiredUs = 0)
{
    public const int Keys = 3;
    public const ulong NoSession = ulong.MaxValue;

    public static readonly KeySetModel Empty = new(new([.. new Cell[Keys]]), IsOpen: false);

    public static string Describe(RegisterCommand command, Value result)
    {
        if (RegisterRefusal.In(result) is { } refusal)
            return $"{refusal.Kind}";
        if (command is RegisterCommand.RenewSessions renewal && RenewalResult.Decode(result).Ended is var ended)
            return ended == renewal.Ids ? nameof(RefusalKind.SessionEnded) : ended is [NoSession] ? "0" : $"{ended} ended";
        if (command is RegisterCommand.OfManyKeys)
            return $"{CountResult.Decode(result).Count}";
        if (command is not RegisterCommand.Transaction)
            return Words(succeeded: true, [(RegisterResult.Decode(result) is { Happened: true, Created: false }, null)]);
        var (succeeded, _, found) = TransactionResult.Decode(result);
        return Words(succeeded, found.Select(each => (each.Version > 0, each.Value?.ToString())));
    }

    /// <summary>Returns null if the operation cannot have got its answer in this state.</summary>
    public KeySetModel? After(KeySetOperation operation)
    {
        var (next, answer) = operation.Command switch
        {
            RegisterCommand.Transaction transaction => After(transaction),
            RegisterCommand.Put or RegisterCommand.Delete => After(new RegisterCommand.Transaction(default, new([operation.Command]), default)),
            RegisterCommand.DeletePrefix => Without(cell => cell.Value is not null),
            RegisterCommand.ForgetFences =>
                (this with { Cells = new([.. Cells.Select(cell => cell with { Fence = 0 })]) }, $"{Cells.Count(cell => cell.Fence > 0)}"),
            RegisterCommand.OpenSession => (this with { IsOpen = true, KeptUntilUs = operation.KeepsUntilUs }, "0"),
            RegisterCommand.OfSession when !IsOpen => (this, nameof(RefusalKind.SessionEnded)),
            { IsRenewal: true } => (this with { KeptUntilUs = Math.Max(KeptUntilUs, operation.Answer is null ? 0 : operation.KeepsUntilUs) }, "0"),
            RegisterCommand.CloseSession => (this with { IsOpen = false, ExpiredUs = operation.IsExpiry ? KeptUntilUs : 0 }).Without(cell => cell.IsOwned),
            _ => throw new NotSupportedException($"The model does not know {operation}."),
        };
        return operation.ReturnedUs < ExpiredUs || (operation.Answer ?? answer) != answer ? null : next;
    }

    public static string Words(bool succeeded, IEnumerable<(bool Exists, string? Read)> found) => $"{succeeded} {string.Join(' ', found)}";

    private static int IndexOf(string key) => key[^1] - '0';

    private (KeySetModel, string) Without(Func<Cell, bool> isDeleted) =>
        (this with { Cells = new([.. Cells.Select(cell => isDeleted(cell) ? new Cell(null, false, cell.Fence) : cell)]) }, $"{Cells.Count(isDeleted)}");

    private (KeySetModel, string) After(RegisterCommand.Transaction transaction)
    {
        var cells = Cells.ToArray();
        var holds = transaction.If.All(comparison => cells[IndexOf(comparison.Key)].Value == comparison.Value?.ToString());
        var found = new List<(bool, string?)>();
        foreach (var step in holds ? transaction.Then : transaction.Else)
        {
            var old = cells[IndexOf(step.Key)];
            if (step.Fence != 0 && step.Fence < old.Fence)
                return (this, nameof(RefusalKind.StaleToken));
            if (step.Session != 0 && !IsOpen)
                return (this, nameof(RefusalKind.SessionEnded));
            found.Add((old.Value is not null, step is RegisterCommand.Get ? old.Value : null));
            var isOwned = step.Session != 0 || (old.IsOwned && step is RegisterCommand.Put { KeepsLifetime: true });
            if (step is not RegisterCommand.Get)
                cells[IndexOf(step.Key)] = new Cell((step as RegisterCommand.Put)?.Value.ToString(), isOwned, Math.Max(old.Fence, step.Fence));
        }
        return (this with { Cells = new([.. cells]) }, Words(holds, found));
    }

    internal readonly record struct Cell(string? Value, bool IsOwned, ulong Fence);
}
