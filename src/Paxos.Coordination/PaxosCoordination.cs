using System.Runtime.CompilerServices;
using Paxos.Actors;
using Paxos.Actors.Platforms;
using Paxos.Protocol.Leases;

namespace Paxos.Coordination;

/// <summary>Locks and elections for apps, on a node of the cluster or elsewhere.</summary>
public static class PaxosCoordination
{
    /// <summary>Returns the lock with this name. It does not acquire it.</summary>
    /// <param name="name">Any text. The same name is the same lock everywhere in the cluster.</param>
    /// <exception cref="ArgumentOutOfRangeException">The timeout is out of range.</exception>
    public static ILock Lock(this IPaxos paxos, string name, LockOptions? options = null) => paxos is ICoordination own
        ? own.Lock(name, options)
        : new LeasedLock(LeaseKeeper.Of(paxos), name, (options ?? new LockOptions()).Times);

    /// <summary>Returns the election with this name. It does not campaign.</summary>
    /// <param name="name">Any text. The same name is the same election everywhere in the cluster.</param>
    /// <exception cref="ArgumentOutOfRangeException">The timeout is out of range.</exception>
    public static IElection Election(this IPaxos paxos, string name, LockOptions? options = null) => paxos is ICoordination own
        ? own.Election(name, options)
        : new LeasedElection(LeaseKeeper.Of(paxos), name, (options ?? new LockOptions()).Times);

    // Each call is an owner of its own, so that two calls in one process exclude each other too.
    private static string NewOwner(Platform platform) => $"{platform.ProcessName}/{platform.UniqueName()}";

    private static async Task<HeldLock> WinAsync(LeaseKeeper keeper, string name, LeaseTimes times, string note, CancellationToken ct)
    {
        while (true)
        {
            var asking = keeper.AcquireAsync(name, NewOwner(keeper.Platform), times, waits: true, note, onWithdrawal: null, ct);
            // An admin has ended the claim before a copy of the request was answered.
            if (await asking.ConfigureAwait(false) is not { } lease)
                continue;
            try
            {
                await lease.Won.WaitAsync(ct).ConfigureAwait(false);
            }
            catch (OperationCanceledException)
            {
                // The release needs the cluster, so only an orderly stop waits for it.
                _ = keeper.GiveUpAsync(lease);
                throw;
            }
            // If this process was cut off for too long, its place in the queue is lost, and it asks again.
            if (lease.IsValid)
                return Grant(keeper, lease);
            _ = keeper.GiveUpAsync(lease);
        }
    }

    private static HeldLock Grant(LeaseKeeper keeper, KeptLease lease)
    {
        lease.Report(LockEvent.Granted);
        return new HeldLock(keeper, lease);
    }

    private sealed class LeasedLock(LeaseKeeper keeper, string name, LeaseTimes times) : ILock
    {
        private readonly string lease = LeaseNames.Of(LeaseNames.Lock, name);

        public string Name => name;

        public async Task<IHeldLock> AcquireAsync(CancellationToken ct) => await WinAsync(keeper, lease, times, "", ct).ConfigureAwait(false);

        public async Task<IHeldLock?> TryAcquireAsync(CancellationToken ct)
        {
            if (await keeper.AcquireAsync(lease, NewOwner(keeper.Platform), times, waits: false, "", onWithdrawal: null, ct).ConfigureAwait(false) is not { } won)
                return null;
            // After a late answer, another process may hold the lock by now. Only a renewal can tell.
            using var limit = new CancellationTokenSource(times.Timeout, keeper.Platform.Time);
            using var patience = CancellationTokenSource.CreateLinkedTokenSource(ct, limit.Token);
            var isHeld = false;
            try
            {
                isHeld = await keeper.EnsureTimeAsync(won, patience.Token).ConfigureAwait(false);
                return isHeld ? Grant(keeper, won) : null;
            }
            catch (OperationCanceledException) when (!ct.IsCancellationRequested)
            {
                return null;
            }
            finally
            {
                if (!isHeld)
                    _ = keeper.GiveUpAsync(won);
            }
        }
    }

    private sealed class LeasedElection(LeaseKeeper keeper, string name, LeaseTimes times) : IElection
    {
        private readonly string lease = LeaseNames.Of(LeaseNames.Election, name);

        public string Name => name;

        public async Task<ILeadership> CampaignAsync(string value, CancellationToken ct) => await WinAsync(keeper, lease, times, value, ct).ConfigureAwait(false);

        public async Task<ElectedLeader?> GetLeaderAsync(CancellationToken ct) => LeaderOf(await keeper.GetAsync(lease, ct).ConfigureAwait(false));

        public async IAsyncEnumerable<ElectedLeader?> ObserveAsync([EnumeratorCancellation] CancellationToken ct)
        {
            await foreach (var state in keeper.WatchAsync(lease, ct).ConfigureAwait(false))
                yield return LeaderOf(state);
        }

        private static ElectedLeader? LeaderOf(LeaseState state) => state.Token == 0 ? null : new ElectedLeader(state.Note, state.Token);
    }

    private sealed class HeldLock(LeaseKeeper keeper, KeptLease lease) : ILeadership
    {
        private static readonly TimeSpan ReleaseWithin = TimeSpan.FromSeconds(5);

        private bool isDisposed;

        public ulong Token => lease.Token;

        public CancellationToken Lost => lease.Lost;

        public bool IsHeld => lease.Check();

        public Task ResignAsync() => DisposeAsync().AsTask();

        public async ValueTask DisposeAsync()
        {
            if (Interlocked.Exchange(ref isDisposed, true))
                return;
            // A lost lock is released too, because a late renewal may have kept it. Its holder is probably cut off, and does not wait.
            var patience = lease.Ended.IsCompleted ? TimeSpan.Zero : ReleaseWithin;
            await keeper.GiveUpAsync(lease).WaitAsync(patience, keeper.Platform.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
