using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.Actors.Users;
using Paxos.Protocol.Registers;

namespace Paxos.Actors.Reception;

/// <summary>Closes a session that gets a key after its user has lost the permission for that key.</summary>
/// <remarks>
/// A write that was permitted when it arrived can be applied after the change of the user, because the two are in different logs. The
/// change closes the sessions that it finds afterwards, and this check reads the users after the write. So one of them sees the other.
/// Every replica checks every such write, because the node that proposed it may be gone.
/// </remarks>
internal sealed class SessionKeyCheck(UserDirectory users, TimeProvider time)
{
    // The writes of one interval share a read of the users.
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private HashSet<SessionKey> written = [];

    /// <summary>Notes a write that a replica has applied. Any thread may call it.</summary>
    public void OnSessionKey(SessionKey key)
    {
        lock (gate)
            written.Add(key);
    }

    public async Task RunAsync(ReplicatedRegisters registers, CancellationToken ended)
    {
        while (!ended.IsCancellationRequested)
        {
            await Task.Delay(Interval, time, ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            HashSet<SessionKey> taken;
            lock (gate)
                (taken, written) = (written, []);
            try
            {
                if (taken.Count > 0)
                    await CheckAsync(taken, registers, ended).ConfigureAwait(false);
            }
            catch (Exception e) when (e is PaxosException or OperationCanceledException)
            {
                lock (gate)
                    written.UnionWith(taken);
            }
        }
    }

    private async Task CheckAsync(HashSet<SessionKey> writes, ReplicatedRegisters registers, CancellationToken ct)
    {
        var all = await users.ReadAsync(ct).ConfigureAwait(false);
        // An admin may put any key into the session of another user. A removed user cannot renew a session, so it expires.
        var late = writes.Where(write => !write.IsByAdmin || users.HasBeenAdmin(write.User))
            .Where(write => all.GetValueOrDefault(write.User)?.May(Access.Write, write.Key, isPrefix: false) == false);
        foreach (var name in late.Select(write => write.User).Distinct())
            await RegisterAccess.CloseForbiddenSessionsAsync(all[name], registers, ct).ConfigureAwait(false);
    }
}
