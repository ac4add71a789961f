using Paxos.Actors.Registers;

namespace Paxos.Node.Cli;

/// <summary>
/// Renews leases. A lease is a register with a time to live. Each client writes its own, on the condition that the register still has the
/// version of the client's last write.
/// </summary>
/// <param name="keys">One key for each client. No other run uses them.</param>
internal sealed class LeaseOperation(IBenchTarget target, BenchValues values, BenchKeys keys, TimeSpan ttl) : IWriteOperation
{
    // Null: the client has no lease yet, or the outcome of its last write is unknown.
    private readonly ulong?[] held = new ulong?[keys.Count];

    public int Prepared => keys.Count;

    public Task<Answer> PrepareAsync(BenchTurn turn, CancellationToken ct) => RunAsync(turn, ct);

    public async Task<Answer> RunAsync(BenchTurn turn, CancellationToken ct)
    {
        var key = keys.Of(KeyOf(turn));
        if (held[turn.Client] is not { } version)
        {
            var now = await target.ReadAsync(turn.Endpoint, key, Consistency.Linearizable, ct);
            if (now is not (Answer.Found or Answer.Absent))
                return now;
            version = now is Answer.Found found ? found.Version : 0;
        }
        // A write without an answer may have happened.
        held[turn.Client] = null;
        var answer = await target.WriteAsync(turn.Endpoint, key, values.Next(turn.Started), new Condition(version), ttl, ct);
        if (answer is Answer.Written written)
            held[turn.Client] = written.Version;
        return answer;
    }

    public bool IsSuccess(Answer answer) => answer is Answer.Written;

    public long KeyOf(BenchTurn turn) => turn.Client;
}
