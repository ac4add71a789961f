using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Remoting;
using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Server;

/// <summary>
/// Tells the log which clients this server has heard, with one command for all of them, so that their sessions do not end. Also decides
/// whether the node may serve clients: without a leader its copy of the tree grows old.
/// </summary>
internal sealed class SessionTracker(
    ZooKeeperServer server, LocalTree local, Ensemble ensemble, IReplicatedMachine<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> machine)
{
    private const long MinSearchMs = 2000;

    // ZooKeeper's syncLimit: reads are never older than this.
    private const int MaxElectionTicks = 5;

    // More sessions may have no room in one entry of the log.
    private const int MaxTouched = 50_000;

    // The server serves no client before its first round.
    private static readonly TimeSpan MaxRoundInterval = TimeSpan.FromSeconds(1);

    private readonly double tickMs = server.Options.Tick.TotalMilliseconds;
    private long reportedAt = server.NowMs;
    private long ledAt = server.NowMs;
    private long roundAt = server.NowMs;

    // How long the node has had no quorum. Pauses of the process do not count.
    private double cutOffMs;
    private Task leading = Task.CompletedTask;
    private Task reporting = Task.CompletedTask;

    public ServingMode Mode { get; private set; }

    public async Task RunAsync(CancellationToken ct)
    {
        using var timer = new PeriodicTimer(TimerLimits.Clamp(server.Options.Tick / 8, MaxRoundInterval), server.Time);
        try
        {
            while (await timer.WaitForNextTickAsync(ct).ConfigureAwait(false))
                await RoundAsync().ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // The node ends.
        }
    }

    /// <summary>Does what is due. It is called several times per tick, each time after the last call has ended.</summary>
    public async Task RoundAsync()
    {
        var now = server.NowMs;
        try
        {
            var next = NextMode(now);
            if (next < Mode)
                Enter(next);
            if (next == ServingMode.None)
                return;
            // If the node has a new copy of the tree, the server uses it from now on.
            await machine.QueryAsync((ReplicatedTree tree) => tree.Serve(local), Consistency.Local).ConfigureAwait(false);
            if (next == ServingMode.Full && Mode != ServingMode.Full)
            {
                // A node that was away must catch up before it serves clients.
                await server.SyncAsync().ConfigureAwait(false);
                // Otherwise the first clients would find no members in /zookeeper/config, and their watches would then report a change.
                if (leading.IsCompleted)
                    await LeadAsync().ConfigureAwait(false);
            }
            Enter(next);
            CloseSilent(now);
            if (next != ServingMode.Full)
                return;
            if (leading.IsCompleted)
                leading = LeadAsync();
            if (reporting.IsCompleted && now - reportedAt >= tickMs / 4)
                reporting = ReportAsync(now);
        }
        catch (PaxosException)
        {
            // The next round tries again.
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            server.Log.OnBug(e);
        }
    }

    // Clients stay connected during an election, but not if this node is cut off.
    private ServingMode NextMode(long now)
    {
        var hasLeader = ensemble.HasLeader;
        if (hasLeader)
            ledAt = now;
        var searchedMs = now - ledAt;
        // After a pause of the process, the node has heard nobody for a while, although it is not cut off. So one round counts for at most
        // a quarter of a tick.
        cutOffMs = ensemble.HasQuorum ? 0 : cutOffMs + Math.Min(now - roundAt, tickMs / 4);
        roundAt = now;
        if (hasLeader || (Mode == ServingMode.Full && cutOffMs < tickMs && searchedMs < MaxElectionTicks * tickMs))
            return ServingMode.Full;
        return server.Options.ReadOnlyMode && searchedMs >= Math.Max(MinSearchMs, tickMs) ? ServingMode.ReadOnly : ServingMode.None;
    }

    private void Enter(ServingMode next)
    {
        if (next == Mode)
            return;
        server.Log.OnMode(next);
        lock (local.Gate)
        {
            Mode = next;
            local.CloseAll();
        }
    }

    // A session that this server does not renew ends in the log. This also closes read-only connections, which the log does not know.
    private void CloseSilent(long now)
    {
        lock (local.Gate)
        {
            var silent = local.Connections.Values.Where(connection =>
                now - connection.HeardAt > connection.TimeoutMs || connection.MayHaveEnded(now));
            foreach (var connection in silent.ToList())
                connection.Close();
        }
    }

    // The duties of the server on the leader's node. Unlike Apache's, a new leader renews no sessions, because the log's time stands still
    // during an election. A dead client's session would otherwise last for as long as the leaders change.
    private async Task LeadAsync()
    {
        if (!ensemble.IsLeader)
            return;
        try
        {
            var members = ensemble.Lines();
            bool isKnown;
            List<(string Path, string Usage, string Limits)> exceeded;
            lock (local.Gate)
            {
                isKnown = local.Tree!.Members.SequenceEqual(members);
                exceeded = Quotas.Exceeded(local.Tree.Tree);
            }
            foreach (var (path, usage, limits) in exceeded)
                server.Log.OnQuota(path, usage, limits);
            if (!isKnown)
                await server.ApplyAsync(CommandKind.SetMembers, new SetMembers(members)).ConfigureAwait(false);
        }
        catch (PaxosException)
        {
            // The next round tries again.
        }
    }

    private async Task ReportAsync(long now)
    {
        KeyValuePair<long, long>[] heard;
        lock (local.Gate)
            heard = [.. local.Contacts];
        foreach (var part in heard.Chunk(MaxTouched))
        {
            var ages = part.Select(contact => (int)Math.Max(0, now - contact.Value));
            var touched = new TouchSessions(false, [.. part.Select(contact => contact.Key)], [.. ages]);
            try
            {
                await server.ApplyAsync(CommandKind.TouchSessions, touched).ConfigureAwait(false);
            }
            catch (PaxosException)
            {
                // The next report contains these clients again.
                return;
            }
            lock (local.Gate)
            {
                foreach (var (session, at) in part)
                {
                    if (local.Contacts[session] == at)
                        local.Contacts.Remove(session);
                    if (local.Connections.TryGetValue(session, out var connection))
                        connection.LoggedAt = Math.Max(connection.LoggedAt, Math.Min(at, now));
                }
            }
        }
        reportedAt = now;
    }
}
