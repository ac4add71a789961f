namespace Paxos.Protocol.Membership;

/// <summary>Keeps an empty node from founding a cluster until each node that may belong to one has had the time to answer.</summary>
/// <param name="discovers">True if addresses come from discovery. The time then counts only while discovery works.</param>
internal sealed class FoundingGuard(IEnumerable<NodeId> founders, TimeSpan foundAfter, bool discovers)
{
    // Counted in heartbeats, so that a pause of this process does not end the wait.
    private TimeSpan asked;
    private IReadOnlyList<string> addresses = [];
    private bool areRunning;
    private bool isBlind = discovers;

    /// <param name="running">True if an actor system is known to run at each of the addresses.</param>
    public void OnDiscovered(IReadOnlyList<string> found, bool running)
    {
        if (found.Except(addresses).Any())
            asked = TimeSpan.Zero;
        (addresses, areRunning, isBlind) = (found, running, false);
    }

    /// <summary>The wait pauses. If it began again, a resolver that fails now and then would prevent founding for ever.</summary>
    public void OnDiscoveryFailed() => isBlind = true;

    /// <summary>The node has sent a heartbeat to each address.</summary>
    public void OnAsked(TimeSpan interval) => asked += isBlind ? TimeSpan.Zero : interval;

    /// <inheritdoc cref="Doubt" path="/param"/>
    public bool HasAskedEveryone(IEnumerable<NodeId> twins, Predicate<string> answersAt) =>
        !isBlind && asked >= foundAfter && Doubt(twins, answersAt) is null;

    /// <summary>Returns why the answers do not rule out another cluster, however long this node has waited, or null.</summary>
    /// <param name="twins">The ids that several running nodes use.</param>
    /// <param name="answersAt">Returns true if a node has recently sent a heartbeat from an address.</param>
    public string? Doubt(IEnumerable<NodeId> twins, Predicate<string> answersAt)
    {
        if (twins.Intersect(founders).ToList() is [var founder, ..])
            return $"Two nodes have the id of founder {founder}. Stop one of them.";
        return areRunning && !isBlind && addresses.FirstOrDefault(address => !answersAt(address)) is { } mute
            ? $"Discovery finds a running actor system at {mute}, which does not answer. It may be a member. If it is not, remove it "
                + "from discovery."
            : null;
    }
}
