using System.Runtime.CompilerServices;
using Paxos.Actors;
using Paxos.Protocol.Leases;

namespace Paxos.Coordination;

/// <summary>Locks and elections for apps, on a node of the cluster or elsewhere.</summary>
public static class PaxosCoordination
{
    /// <param name="name">Any text. The same name is the same lock everywhere in the cluster.</param>
    /// <exception cref="ArgumentOutOfRangeException">The timeout is out of range.</exception>
    public static ILock Lock(this IPaxos paxos, string name, LockOptions? options = null) =>
        new LeasedLock(LeaseKeeper.Of(paxos), name, (options ?? new LockOptions()).Times);

    /// <param name="name">Any text. The same name is the same election everywhere in the cluster.</param>
    /// <exception cref="ArgumentOutOfRangeException">The timeout is out of range.</exception>
    public static IElection Election(this IPaxos paxos, string name, LockOptions? options = null) =>
        new LeasedElection(LeaseKeeper.Of(paxos), name, (options ?? new LockOptions()).Times);

    // Each call is an owner of its own, so that two calls in one process exclude each other too.
    private static string NewOwner() => $"{Environment.MachineName}/{Environment.ProcessId}/{Guid.NewGuid():n}";

    private static async Task<HeldLock> WinAsync(LeaseKeeper keeper, string name, LeaseTimes times, string note, CancellationToken ct)
    {
        while (true)
        {
            var lease = (await keeper.AcquireAsync(name, NewOwner(), times, waits: true, note, withdraws: true, ct).ConfigureAwait(false))!;
            try
            {
                await lease.Won.WaitAsync(ct).ConfigureAwait(false);
            }
            catch (OperationCanceledException)
            {
                await new HeldLock(keeper, lease).DisposeAsync().ConfigureAwait(false);
                throw;
            }
            // If this process was cut off for too long, its place in the queue is lost, and it asks again.
            if (lease.IsValid)
                return new HeldLock(keeper, lease);
        }
    }

    private sealed class LeasedLock(LeaseKeeper keeper, string name, LeaseTimes times) : ILock
    {
        private readonly string lease = LeaseNames.Of(LeaseNames.Lock, name);

        public string Name => name;

        public async Task<IHeldLock> AcquireAsync(CancellationToken ct) => await WinAsync(keeper, lease, times, "", ct).ConfigureAwait(false);

        public async Task<IHeldLock?> TryAcquireAsync(CancellationToken ct)
        {
            var won = await keeper.AcquireAsync(lease, NewOwner(), times, waits: false, "", withdraws: true, ct).ConfigureAwait(false);
            return won is null ? null : new HeldLock(keeper, won);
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

        public ulong Token => lease.Token;

        public CancellationToken Lost => lease.Lost;

        public bool IsHeld => lease.IsValid;

        public Task ResignAsync() => DisposeAsync().AsTask();

        public async ValueTask DisposeAsync()
        {
            if (lease.Ended.IsCompleted)
                return;
            using var limit = new CancellationTokenSource(ReleaseWithin);
            try
            {
                await keeper.ReleaseAsync(lease, limit.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException)
            {
                // The cluster ends the lease after its timeout.
            }
        }
    }
}
