namespace Paxos.Coordination;

/// <summary>Elects a leader among the processes of a distributed app. The next one in the queue follows when the leader is gone.</summary>
public interface IElection
{
    string Name { get; }

    /// <summary>Waits until this process is the leader.</summary>
    /// <param name="value">What the others are to know about the leader, such as its address: at most 4,096 bytes as UTF-8.</param>
    /// <exception cref="ArgumentException">The value is too long, or is not valid text.</exception>
    /// <exception cref="OperationCanceledException">The wait was cancelled. This process is not the leader.</exception>
    Task<ILeadership> CampaignAsync(string value, CancellationToken ct = default);

    /// <summary>
    /// Returns the current leader, without campaigning. While there is no quorum, the call waits. To follow the changes, use
    /// <see cref="ObserveAsync"/>.
    /// </summary>
    /// <returns>Null: there is no leader now.</returns>
    /// <exception cref="OperationCanceledException">The wait for the answer was cancelled.</exception>
    Task<ElectedLeader?> GetLeaderAsync(CancellationToken ct = default);

    /// <summary>Returns the leader, and then each new one. Null: there is no leader for the moment. Ends when it is cancelled.</summary>
    IAsyncEnumerable<ElectedLeader?> ObserveAsync(CancellationToken ct = default);
}

/// <summary>This process is the leader, until it resigns or loses the leadership.</summary>
public interface ILeadership : IHeldLock
{
    /// <summary>Lets the next candidate lead. Disposing does the same.</summary>
    Task ResignAsync();
}

/// <param name="Value">What the leader has given to <see cref="IElection.CampaignAsync"/>.</param>
/// <param name="Token">The fencing token of the leader. Each new leader has a higher one.</param>
public sealed record ElectedLeader(string Value, ulong Token);
