using Akka.Actor;

namespace Paxos.Actors.Messaging;

/// <summary>Knows the calls that belong to a grant although its holder is not their sender, so that a release waits for them.</summary>
/// <remarks>
/// A holder may use Ask, name another sender for the reply, or pass its token to a child. So a call has marks: the actor that has created
/// it, and its fencing tokens. A grant has marks too: its holder and its token. A call belongs to each grant with which it shares a mark.
/// </remarks>
internal sealed class IndirectCalls
{
    private readonly Dictionary<object, MarkUse> byMark = [];

    /// <summary>Begins to note the calls of a grant.</summary>
    public void Open(IActorRef holder, ulong token)
    {
        foreach (var mark in MarksOf(holder, token))
        {
            byMark.TryAdd(mark, new MarkUse());
            byMark[mark].Grants++;
        }
    }

    /// <summary>Ends a grant, and returns the senders of its calls that may still be applied.</summary>
    public List<IActorRef> Close(IActorRef holder, ulong token)
    {
        List<IActorRef> senders = [];
        foreach (var mark in MarksOf(holder, token))
        {
            senders.AddRange(byMark[mark].Calls.Keys);
            if (--byMark[mark].Grants == 0)
                byMark.Remove(mark);
        }
        return senders;
    }

    /// <summary>Notes a call, and returns what <see cref="Remove"/> needs when the call's outcome is known.</summary>
    public MarkUse[] Add(GatewayCall call, IActorRef sender)
    {
        var uses = byMark.Count == 0 ? [] : UsesOf(call);
        foreach (var use in uses)
            use.Calls[sender] = use.Calls.GetValueOrDefault(sender) + 1;
        return uses;
    }

    public static void Remove(MarkUse[] uses, IActorRef sender)
    {
        foreach (var use in uses)
        {
            if (--use.Calls[sender] == 0)
                use.Calls.Remove(sender);
        }
    }

    // The token 0 of an ephemeral key fences nothing.
    private static object[] MarksOf(IActorRef holder, ulong token) => token == 0 ? [holder] : [holder, token];

    private MarkUse[] UsesOf(GatewayCall call)
    {
        try
        {
            IEnumerable<object?> marks = [call.Author.Actor, .. call.FencingTokens];
            return [.. marks.OfType<object>().Select(byMark.GetValueOrDefault).OfType<MarkUse>()];
        }
        // The lists of a transaction are the app's. The call fails for the same reason when it runs, and that must not end the gateway.
        catch (Exception)
        {
            return [];
        }
    }

    public sealed class MarkUse
    {
        /// <summary>The number of grants with this mark. Locks that one entry of the log has granted may have the same token.</summary>
        public int Grants { get; set; }

        /// <summary>The number of each sender's calls with this mark that are unanswered or have an unknown outcome.</summary>
        public Dictionary<IActorRef, int> Calls { get; } = [];
    }
}

/// <summary>The actor in which a call was created, or null. All authors are equal, so that a call equals its copy in a spec.</summary>
internal readonly record struct Author(IActorRef? Actor)
{
    public static Author Current => new(ActorCell.GetCurrentSelfOrNoSender());

    public bool Equals(Author other) => true;

    public override int GetHashCode() => 0;
}
