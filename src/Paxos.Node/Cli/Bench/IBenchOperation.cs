using System.Globalization;
using Paxos.Actors.Registers;

namespace Paxos.Node.Cli;

/// <summary>One operation of one client.</summary>
/// <param name="Endpoint">The node that this client always uses.</param>
/// <param name="Number">Unique in the run and its warm-up.</param>
/// <param name="Started">The timestamp from which the latency counts.</param>
internal readonly record struct BenchTurn(int Client, Uri Endpoint, long Number, long Started);

internal interface IBenchOperation
{
    int Prepared { get; }

    /// <summary>Prepares the run, for example by writing a register. It is called <see cref="Prepared"/> times.</summary>
    Task<Answer> PrepareAsync(BenchTurn turn, CancellationToken ct);

    Task<Answer> RunAsync(BenchTurn turn, CancellationToken ct);

    bool IsSuccess(Answer answer);
}

internal interface IWriteOperation : IBenchOperation
{
    /// <summary>The number of the register, for <see cref="BenchKeys.Of"/>.</summary>
    long KeyOf(BenchTurn turn);
}

/// <summary>Proposes a value for a new name each time. With old names, the run would only measure reads.</summary>
internal sealed class DecideOperation(IBenchTarget target, BenchValues values, bool hasRandomNames) : IBenchOperation
{
    private readonly string prefix = BenchKeys.NewPrefix();

    public int Prepared => 0;

    public Task<Answer> PrepareAsync(BenchTurn turn, CancellationToken ct) => throw new NotSupportedException("Decisions need no preparation.");

    public Task<Answer> RunAsync(BenchTurn turn, CancellationToken ct) =>
        target.DecideAsync(turn.Endpoint, NameOf(turn), values.Next(turn.Started), ct);

    public bool IsSuccess(Answer answer) => answer is Answer.Decided { Mine: true };

    private string NameOf(BenchTurn turn) =>
        hasRandomNames ? BenchKeys.RandomName() : string.Create(CultureInfo.InvariantCulture, $"{prefix}{turn.Number}");
}

internal sealed class WriteOperation(IBenchTarget target, BenchValues values, BenchKeys keys) : IWriteOperation
{
    public int Prepared => 0;

    public Task<Answer> PrepareAsync(BenchTurn turn, CancellationToken ct) => RunAsync(turn, ct);

    public Task<Answer> RunAsync(BenchTurn turn, CancellationToken ct) =>
        target.WriteAsync(turn.Endpoint, keys.Of(KeyOf(turn)), values.Next(turn.Started), Condition.None, ttl: null, ct);

    public bool IsSuccess(Answer answer) => answer is Answer.Written;

    public long KeyOf(BenchTurn turn) => turn.Number;
}

internal sealed class ReadOperation(IBenchTarget target, BenchValues values, BenchKeys keys, Consistency consistency) : IBenchOperation
{
    private readonly WriteOperation write = new(target, values, keys);

    public int Prepared => keys.Count;

    public Task<Answer> PrepareAsync(BenchTurn turn, CancellationToken ct) => write.RunAsync(turn, ct);

    public Task<Answer> RunAsync(BenchTurn turn, CancellationToken ct) =>
        target.ReadAsync(turn.Endpoint, keys.Of(turn.Number), consistency, ct);

    // A node that lags may not have the register yet.
    public bool IsSuccess(Answer answer) =>
        answer is Answer.Found { Value.Length: var length } ? length == values.SizeBytes : answer is Answer.Absent && consistency == Consistency.Local;
}

/// <summary>Runs transactions with two comparisons and two puts.</summary>
internal sealed class TransactionOperation(IBenchTarget target, BenchValues values, BenchKeys keys) : IBenchOperation
{
    private readonly WriteOperation write = new(target, values, keys);

    public int Prepared => keys.Count;

    public Task<Answer> PrepareAsync(BenchTurn turn, CancellationToken ct) => write.RunAsync(turn, ct);

    public Task<Answer> RunAsync(BenchTurn turn, CancellationToken ct) =>
        target.WriteBothAsync(turn.Endpoint, keys.Of(turn.Number), keys.Of(turn.Number + 1), values.Next(turn.Started), ct);

    public bool IsSuccess(Answer answer) => answer is Answer.Document<RegisterTransactionResult> { Content.Succeeded: true };
}
