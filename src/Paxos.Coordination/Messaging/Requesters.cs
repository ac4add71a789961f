using Akka.Actor;

namespace Paxos.Coordination.Messaging;

/// <summary>The senders that wait for the next grant of one <see cref="Hold"/>. Only the gateway's actor uses it.</summary>
/// <remarks>Invariant: a request that only Asks have made lasts only while one of them waits, or after one has taken a grant.</remarks>
internal sealed class Requesters
{
    private readonly Dictionary<IActorRef, Requester> waiting = [];

    /// <summary>True once the request was sent with Tell, or an Ask has taken a grant. Until then, the holder gets no message.</summary>
    public bool IsConfirmed { get; private set; }

    public bool IsAbandoned => !IsConfirmed && waiting.Count == 0;

    /// <summary>Notes a request. One answer serves all requests of a sender.</summary>
    public void Add(Requester requester, IActorRef holder)
    {
        IsConfirmed |= !requester.IsAsk;
        if (!requester.Sender.Equals(holder))
            waiting[requester.Sender] = requester;
    }

    public void Remove(Requester requester) => waiting.Remove(requester.Sender);

    public void Grant(Granted granted)
    {
        foreach (var requester in waiting.Values)
            IsConfirmed |= requester.TryGrant(granted);
        waiting.Clear();
    }

    public void Fail(Exception cause)
    {
        foreach (var requester in waiting.Values)
            requester.Fail(cause);
        waiting.Clear();
    }
}
