using Akka.Actor;

namespace Paxos.Actors.Roles;

internal sealed record PermitGranted : INoSerializationVerificationNeeded
{
    public static readonly PermitGranted Instance = new();
}

/// <summary>
/// Limits in how many groups a node stands for leader at the same time. If a node with many groups starts, or the leader of many groups is
/// lost, all elections are due at once. They would slow each other down so much that none succeeds.
/// </summary>
/// <remarks>Safety does not depend on this class. Each turn must end in bounded time, or other groups get no leader.</remarks>
internal sealed class ElectionPermits(int max)
{
    private readonly Lock gate = new();
    private readonly HashSet<IActorRef> taken = [];

    private readonly LinkedList<IActorRef> preferred = [];
    private readonly LinkedList<IActorRef> others = [];
    private readonly Dictionary<IActorRef, LinkedListNode<IActorRef>> waiting = [];

    public bool Has(IActorRef proposer)
    {
        lock (gate)
            return taken.Contains(proposer);
    }

    public bool TryTake(IActorRef proposer)
    {
        lock (gate)
            return Take(proposer);
    }

    public bool TakeOrWait(IActorRef proposer, bool isPreferred)
    {
        lock (gate)
        {
            if (Take(proposer))
                return true;
            if (!waiting.ContainsKey(proposer))
                waiting.Add(proposer, (isPreferred ? preferred : others).AddLast(proposer));
            return false;
        }
    }

    public void End(IActorRef proposer)
    {
        IActorRef next;
        lock (gate)
        {
            if (waiting.Remove(proposer, out var place))
                place.List!.Remove(place);
            if (!taken.Remove(proposer) || (preferred.First ?? others.First) is not { } first)
                return;
            next = first.Value;
            waiting.Remove(next);
            first.List!.Remove(first);
            taken.Add(next);
        }
        // Outside of the lock, because the proposer may run on this thread at once.
        next.Tell(PermitGranted.Instance);
    }

    private bool Take(IActorRef proposer)
    {
        if (taken.Contains(proposer))
            return true;
        if (taken.Count >= max)
            return false;
        taken.Add(proposer);
        return true;
    }
}
