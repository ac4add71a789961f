using System.Runtime.CompilerServices;
using Akka.Actor;

namespace Paxos.Actors.Platforms;

/// <summary>An actor that starts afresh after an unexpected exception, with the same reference and mailbox.</summary>
/// <remarks>Invariant: no call waits for the failed instance. <see cref="Abandon"/> ends the call in hand, and PostStop the rest.</remarks>
internal abstract class RestartingActor : UntypedActor
{
    private static readonly ConditionalWeakTable<IActorRef, OrderedDictionary<Type, object>> FactsOfActors = [];

    private readonly OrderedDictionary<Type, object> facts = FactsOfActors.GetOrAdd(Context.Self, _ => []);

    protected abstract void Handle(object message);

    /// <summary>Returns the kind of a message that nobody repeats, or null. The next instance gets the last message of each kind.</summary>
    protected virtual Type? KindOfFact(object message) => null;

    /// <summary>Ends the calls in the message that has caused an exception.</summary>
    protected virtual void Abandon(object message)
    {
    }

    protected sealed override void OnReceive(object message)
    {
        try
        {
            if (KindOfFact(message) is { } kind)
                facts[kind] = message;
            Handle(message);
        }
        catch
        {
            Abandon(message);
            throw;
        }
    }

    protected override void PostRestart(Exception reason)
    {
        base.PostRestart(reason);
        foreach (var fact in facts.Values)
            Handle(fact);
    }
}
