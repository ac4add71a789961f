using System.Diagnostics;

namespace Paxos.Node.Cli;

/// <summary>
/// Runs clients that wait for each answer. With a rate, each operation has a planned start, and its latency counts from there. So the
/// latency includes the wait behind a slow operation, and a timer error of about 1 ms.
/// </summary>
/// <param name="rate">Operations per second of all clients together. Null: each client starts its next operation at once.</param>
internal sealed class LoadBench(IReadOnlyList<Uri> endpoints, IBenchOperation operation, int clients, int? rate, BenchWatches? watches = null)
{
    // Every client opens its connection in the warm-up. With many clients, the JIT compiler needs a longer one.
    private const int WarmUpTotal = 2000;
    private const int WarmUpOfEach = 100;

    private static readonly TimeSpan OperationTimeout = TimeSpan.FromSeconds(10);

    // Without this pause, immediate errors would use up all operations.
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMilliseconds(20);

    private readonly Latencies latencies = new(TimeSpan.TicksPerMinute);
    private string? firstFailure;
    private (string Name, long Count) phase = ("preparing", 0);
    private long done;

    public string? FirstFailure => firstFailure;

    public FormattableString Progress => $"{phase.Name}: {Volatile.Read(ref done):N0} of {phase.Count:N0} operations";

    public async Task<BenchResult> RunAsync(string op, int sizeBytes, long total, CancellationToken ct)
    {
        // Leases could expire while watches are opened, so the watches come first.
        if (watches is not null)
            await watches.OpenAsync(ct);
        await RoundAsync("preparing", 0, operation.Prepared, operation.PrepareAsync, answer => answer is Answer.Written, null, ct);
        if (firstFailure is not null)
            throw new UsageException($"the registers that the run needs could not be written: {firstFailure}");

        var warmUp = Math.Max(clients, Math.Min(Math.Max(WarmUpTotal, rate is null ? clients * WarmUpOfEach : 0), total));
        await RoundAsync("warming up", 0, warmUp, operation.RunAsync, operation.IsSuccess, null, ct);
        latencies.Reset();
        firstFailure = null;

        watches?.Begin();
        var started = Stopwatch.GetTimestamp();
        var (failed, refused) = await RoundAsync("measuring", warmUp, total, operation.RunAsync, operation.IsSuccess, watches is null ? null : watches.Expect, ct);
        var elapsed = Stopwatch.GetElapsedTime(started);
        return new BenchResult(
            op,
            clients,
            sizeBytes,
            total,
            failed,
            refused,
            latencies.Count / elapsed.TotalSeconds,
            latencies.P50Ms,
            latencies.P99Ms,
            latencies.MaxMs,
            watches is null ? null : await watches.EndAsync(ct));
    }

    private async Task<(long Failed, long Refused)> RoundAsync(
        string name,
        long first,
        long count,
        Func<BenchTurn, CancellationToken, Task<Answer>> ask,
        Func<Answer, bool> isSuccess,
        Action<BenchTurn>? succeeded,
        CancellationToken ct)
    {
        // The first operation of each client has the client's number. Then each client takes the next free one.
        var (last, failed, refused) = (first + clients - 1, 0L, 0L);
        var began = Stopwatch.GetTimestamp();
        (phase, done) = ((name, count), 0);
        await Task.WhenAll(Enumerable.Range(0, clients).Select(async index =>
        {
            var endpoint = endpoints[index % endpoints.Count];
            using var deadline = new Deadline(OperationTimeout, ct);
            for (var n = first + index; n < first + count; n = Interlocked.Increment(ref last))
            {
                var turn = new BenchTurn(index, endpoint, n, await StartAsync(began, n - first, ct));
                var answer = await ask(turn, deadline.Next());
                Interlocked.Increment(ref done);
                ct.ThrowIfCancellationRequested();
                if (isSuccess(answer))
                {
                    latencies.Record(Stopwatch.GetElapsedTime(turn.Started));
                    succeeded?.Invoke(turn);
                    continue;
                }
                Interlocked.Increment(ref failed);
                if (answer is Answer.Refused or Answer.Unreachable or Answer.Invalid or Answer.Lost)
                    Interlocked.Increment(ref refused);
                Interlocked.CompareExchange(ref firstFailure, $"{endpoint.GetLeftPart(UriPartial.Authority)}: {Why(answer)}", null);
                await Task.Delay(PauseAfterFailure, ct);
            }
        }));
        return (failed, refused);
    }

    private static string Why(Answer answer) => answer switch
    {
        Answer.Unsettled unsettled => unsettled.Detail,
        Answer.Lost lost => lost.Current is { } current ? $"the register has changed to version {current}" : "the register is gone",
        _ => answer.ToString(),
    };

    private async ValueTask<long> StartAsync(long began, long n, CancellationToken ct)
    {
        if (rate is null)
            return Stopwatch.GetTimestamp();
        var meant = began + (long)(n * (double)Stopwatch.Frequency / rate.Value);
        // A timer can fire early. The start would then lie in the future, and a write of the warm-up could count as a measured one.
        while (Stopwatch.GetElapsedTime(Stopwatch.GetTimestamp(), meant) is { Ticks: > 0 } early)
            await Task.Delay((int)Math.Ceiling(early.TotalMilliseconds), ct);
        return meant;
    }

    // The timeout for the operations of one client. A new token source and timer for each operation would add a tenth to the client's CPU
    // time.
    private sealed class Deadline(TimeSpan timeout, CancellationToken ct) : IDisposable
    {
        private CancellationTokenSource source = CancellationTokenSource.CreateLinkedTokenSource(ct);

        public CancellationToken Next()
        {
            if (!source.TryReset())
            {
                source.Dispose();
                source = CancellationTokenSource.CreateLinkedTokenSource(ct);
            }
            source.CancelAfter(timeout);
            return source.Token;
        }

        public void Dispose() => source.Dispose();
    }
}
