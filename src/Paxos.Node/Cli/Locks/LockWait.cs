using System.Diagnostics;
using Paxos.Coordination;
using Paxos.Node.Primitives;
using Paxos.Protocol.Leases;

namespace Paxos.Node.Cli;

/// <summary>Waits for the lock of <c>paxos lock</c>, and tells a lock that another process holds from a cluster that is silent.</summary>
/// <param name="tell">Prints a line for the user.</param>
internal sealed class LockWait(ClientSystem system, string name, LockOptions options, Func<string, Task> tell)
{
    private static readonly TimeSpan ShortWait = TimeSpan.FromSeconds(1);

    // Even with --wait 0, the cluster needs time to answer.
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(10);

    private readonly LeaseKeeper keeper = LeaseKeeper.Of(system.Paxos);

    public static UsageException NoLocks() => new("this cluster has no locks. Remove the setting paxos.leases = off on all nodes.");

    /// <param name="wait">Null: there is no limit.</param>
    /// <returns>The lock, or else the exit code, whose reason has been printed.</returns>
    public async Task<(IHeldLock? Held, int Failure)> AcquireAsync(TimeSpan? wait, CancellationToken ct)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var telling = wait == TimeSpan.Zero ? Task.CompletedTask : TellWaitAsync(ended.Token);
        try
        {
            var @lock = system.Paxos.Lock(name, options);
            return wait is { } longest ? await AcquireWithinAsync(@lock, longest, ct) : (await @lock.AcquireAsync(ct), ExitCode.Done);
        }
        catch (OperationCanceledException e) when (!ct.IsCancellationRequested)
        {
            var why = e.InnerException is null ? "" : $" {e.Message}";
            return await FailAsync(ExitCode.NotServed, $"was not acquired, because no quorum answered. See 'paxos status'.{why}");
        }
        catch (ArgumentException)
        {
            throw NoLocks();
        }
        finally
        {
            await ended.CancelAsync();
            await telling;
        }
    }

    private static async Task<T> WithinAsync<T>(TimeSpan time, Func<CancellationToken, Task<T>> call, CancellationToken ct)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct);
        limit.CancelAfter(time);
        return await call(limit.Token);
    }

    // The first try does not queue, because only its refusal proves that another process held the lock.
    private async Task<(IHeldLock? Held, int Failure)> AcquireWithinAsync(ILock @lock, TimeSpan wait, CancellationToken ct)
    {
        var began = Stopwatch.GetTimestamp();
        if (await WithinAsync(wait > AnswerTimeout ? wait : AnswerTimeout, @lock.TryAcquireAsync, ct) is { } free)
            return (free, ExitCode.Done);
        var elapsed = Stopwatch.GetElapsedTime(began);
        // After a late answer, null can also mean that this process has won, but could not confirm it.
        var wasRefused = elapsed < options.Timeout / 2;
        var queues = elapsed < wait;
        if (queues && await QueueAsync(@lock, wait - elapsed, ct) is { } held)
            return (held, ExitCode.Done);
        // The quorum may have been lost during the wait, and then the holder has lost the lock too.
        var isHeld = (queues || !wasRefused) && IsOfOther(await ReadAsync(ct));
        return wasRefused || isHeld
            ? await FailAsync(ExitCode.NotAcquired, wait == TimeSpan.Zero ? "is not free." : "was not acquired in time.")
            : await FailAsync(ExitCode.NotServed, "was not acquired, because the cluster answered too late. Raise --timeout or --wait.");
    }

    private static async Task<IHeldLock?> QueueAsync(ILock @lock, TimeSpan time, CancellationToken ct)
    {
        try
        {
            return await WithinAsync(time, @lock.AcquireAsync, ct);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return null;
        }
    }

    private Task<LeaseState> ReadAsync(CancellationToken ct) =>
        WithinAsync(AnswerTimeout, token => keeper.GetAsync(LeaseNames.Of(LeaseNames.Lock, name), token), ct);

    // This process may have got the lock, but not the answer.
    private bool IsOfOther(LeaseState state) =>
        state.Ticket > 0 && !state.Owner.StartsWith($"{keeper.Platform.ProcessName}/", StringComparison.Ordinal);

    private async Task<(IHeldLock? Held, int Failure)> FailAsync(int code, string reason)
    {
        await tell($"the lock '{name}' {reason}");
        return (null, code);
    }

    // Says after a while why the command has not started.
    private async Task TellWaitAsync(CancellationToken ct)
    {
        string why;
        try
        {
            await Task.Delay(ShortWait, ct);
            var state = await ReadAsync(ct);
            // The owner is MACHINE/PROCESS/NUMBER.
            if (!IsOfOther(state) || state.Owner.Split('/') is not [var machine, var process, _])
                return;
            why = $"Process {process} on {machine} holds it.";
        }
        catch (OperationCanceledException e)
        {
            why = $"The cluster does not answer: {e.Message}";
        }
        if (!ct.IsCancellationRequested)
            await tell($"waiting for the lock '{name}'. {why}");
    }
}
