using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Paxos.Actors.Platforms;
using Paxos.Protocol.Leases;

namespace Paxos.Coordination;

/// <summary>Renews a set of leases together, at the shortest of their intervals. Any thread may use it.</summary>
/// <remarks>Invariant: all leases are renewed only when one of them is due or a renewal has failed, never because one is added.</remarks>
internal sealed class RenewalLoop(IMachineCalls calls, LeaseClock clock)
{
    /// <summary>How soon a failed call is repeated.</summary>
    public static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(100);

    private readonly Lock gate = new();
    private readonly HashSet<KeptLease> leases = [];
    private readonly List<KeptLease> urgent = [];

    // When all leases are renewed next. Null: the loop does not run.
    private ulong? dueMs;

    // Ends the loop's latest sleep.
    private TaskCompletionSource? waking;

    private TimeSpan UntilDue => TimeSpan.FromMilliseconds(dueMs!.Value - Math.Min(clock.NowMs, dueMs.Value));

    /// <param name="sentMs">When the request for the lease was first sent.</param>
    public void Add(KeptLease lease, ulong sentMs)
    {
        lock (gate)
        {
            leases.Add(lease);
            var (plannedMs, neededMs) = (dueMs, sentMs + lease.Times.IntervalMs);
            if (plannedMs <= neededMs)
                return;
            dueMs = neededMs;
            if (plannedMs is null)
                _ = clock.Platform.Time.Detached(RunAsync);
            else
                waking?.TrySetResult();
        }
    }

    public void Remove(KeptLease lease)
    {
        lock (gate)
            leases.Remove(lease);
    }

    /// <summary>Renews a lease before it is due. All leases that ask for this during one renewal share the next one.</summary>
    public void RenewSoon(KeptLease lease)
    {
        lock (gate)
        {
            if (!leases.Contains(lease))
                return;
            urgent.Add(lease);
            waking?.TrySetResult();
        }
    }

    /// <summary>Renews the leases at once, without a retry, and tells each one the result.</summary>
    public async Task RenewAsync(KeptLease[] renewed, CancellationToken ct)
    {
        foreach (var some in renewed.Chunk(LeaseCommand.MaxTickets))
        {
            var sentMs = clock.NowMs;
            var command = new LeaseCommand.Renew([.. some.Select(lease => lease.Ticket)]);
            var renewal = calls.ApplyAsync(command.Encode(), null, ct, new CallOptions { IsRenewal = true });
            var states = TicketState.Decode(await renewal.ConfigureAwait(false));
            foreach (var (lease, state) in some.Zip(states))
            {
                if (state.IsValid)
                    lease.OnRenewed(sentMs, state.Token);
                else
                    lease.End(LossReason.Taken);
            }
        }
    }

    private async Task RunAsync()
    {
        while (Plan() is { } step)
        {
            if (step.Woken is { } woken)
            {
                await woken.WaitAsync(step.UntilDue, clock.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            else if (!await TryRenewAsync(step.Renewed, step.UntilDue).ConfigureAwait(false))
            {
                var retryMs = clock.NowMs + (ulong)RetryAfter.TotalMilliseconds;
                lock (gate)
                    dueMs = step.IsAll ? retryMs : Math.Min(dueMs!.Value, retryMs);
            }
        }
    }

    // Null: there are no leases, and the loop ends.
    private Step? Plan()
    {
        lock (gate)
        {
            var isAll = UntilDue == TimeSpan.Zero;
            KeptLease[] renewed = isAll ? [.. leases] : [.. urgent.Where(leases.Contains)];
            urgent.Clear();
            if (isAll)
                dueMs = renewed.Length == 0 ? null : clock.NowMs + renewed.Min(lease => lease.Times.IntervalMs);
            waking = renewed.Length == 0 ? new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously) : null;
            return dueMs is null ? null : new Step(renewed, isAll, waking?.Task, UntilDue);
        }
    }

    private async Task<bool> TryRenewAsync(KeptLease[] renewed, TimeSpan within)
    {
        // If there is no answer until the next renewal is due, that one begins. The late answer still counts.
        var renewal = RenewAsync(renewed, CancellationToken.None).MayBeAbandoned();
        try
        {
            await renewal.WaitAsync(within, clock.Time).ConfigureAwait(false);
            return true;
        }
        catch (Exception e) when (e is PaxosException or TimeoutException or ArgumentException)
        {
            // A place in a queue has no expiry, so its owner would wait for ever on a node that has failed.
            if (e is NotAppliedException && !Retries.MayPass(e, calls.Sessions, waitsForRoom: true))
                Array.ForEach(Array.FindAll(renewed, lease => !lease.Won.IsCompleted), lease => lease.End(LossReason.Expired));
            return false;
        }
    }

    /// <param name="IsAll">False: only urgent leases are renewed.</param>
    /// <param name="Woken">If nothing is to be renewed, the loop sleeps until this task completes or the leases are due.</param>
    private readonly record struct Step(KeptLease[] Renewed, bool IsAll, Task? Woken, TimeSpan UntilDue);
}
