using Akka.Actor;

namespace Paxos.Actors.Messaging;

/// <summary>Knows which senders have writes in progress with the fencing token of a grant of this gateway.</summary>
/// <remarks>
/// A holder is not always the sender of its writes: it may use Ask, forward a write, or pass its token to a child. A release must not
/// overtake these writes either.
/// </remarks>
internal sealed class FencedCalls
{
    // For each token, the number of each sender's calls that are unanswered or have an unknown outcome.
    private readonly Dictionary<ulong, Dictionary<IActorRef, int>> byToken = [];

    /// <summary>Begins to note the calls with this token. The token 0 of an ephemeral key fences nothing.</summary>
    public void Open(ulong token)
    {
        if (token > 0)
            byToken.TryAdd(token, []);
    }

    /// <summary>Forgets the token, and returns the senders whose writes with it may still be applied.</summary>
    public IEnumerable<IActorRef> Close(ulong token) => byToken.Remove(token, out var senders) ? senders.Keys : [];

    public void Add(GatewayCall call, IActorRef sender) => Count(call, sender, change: 1);

    public void Remove(GatewayCall call, IActorRef sender) => Count(call, sender, change: -1);

    private void Count(GatewayCall call, IActorRef sender, int change)
    {
        if (byToken.Count == 0)
            return;
        foreach (var token in call.FencingTokens)
        {
            if (!byToken.TryGetValue(token, out var senders))
                continue;
            if ((senders[sender] = senders.GetValueOrDefault(sender) + change) <= 0)
                senders.Remove(sender);
        }
    }
}
