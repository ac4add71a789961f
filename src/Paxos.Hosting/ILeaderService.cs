namespace Paxos.Hosting;

/// <summary>Work that only the leader of an election does. Register it with <c>AddLeaderService</c>.</summary>
public interface ILeaderService
{
    /// <summary>Runs once in each term, which is the time from winning the election to losing the leadership or resigning.</summary>
    /// <remarks>
    /// If the method throws, the leadership passes on after a growing pause. If it returns by itself, the process stays the leader, and the
    /// method runs again only in the next term.
    /// </remarks>
    /// <param name="token">The fencing token, which is higher in each term. Send it with every write.</param>
    /// <param name="ct">Canceled when the term ends, because the leadership is lost, the host stops, or the method has thrown.</param>
    Task RunAsync(ulong token, CancellationToken ct);
}
