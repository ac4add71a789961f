using System.Collections;

namespace Paxos.Protocol;

/// <summary>A message from one role to another.</summary>
public abstract record Message;

/// <summary>A change of state that a role must remember after a crash. Applying an event twice changes nothing.</summary>
internal abstract record Event;

/// <summary>The timers of the roles. Starting a running timer restarts it.</summary>
internal enum Timer
{
    /// <summary>Repeats unanswered messages, or tries a higher ballot.</summary>
    Retry,

    /// <summary>Starts an election if there is still no leader.</summary>
    Stand,

    /// <summary>Proposes an entry after a deadline, because the log's time advances only with entries.</summary>
    Tick,

    /// <summary>Asks the leader again whether a change of the members has settled.</summary>
    Settle,

    /// <summary>Asks the leader again to adopt the members of the first group.</summary>
    Follow,

    /// <summary>Sends commands, reads or the news of chosen slots that have waited to share a message with later ones.</summary>
    Pace,
}

/// <summary>An action that a role requests. The host carries it out.</summary>
internal closed record Effect
{
    public sealed record Persist(Event Event) : Effect;

    /// <param name="Overtakes">
    /// True if the message may be sent before earlier writes are durable. Such a message is a refusal, or it stays true if those writes are
    /// lost.
    /// </param>
    public sealed record Send(NodeId To, Message Message, bool Overtakes = false) : Effect;

    /// <summary>The host draws a random delay, uniformly from <paramref name="Min"/> to <paramref name="Max"/>.</summary>
    public sealed record StartTimer(Timer Timer, TimeSpan Min, TimeSpan Max) : Effect;

    public sealed record StopTimer(Timer Timer) : Effect;

    /// <summary>Information for the host, such as the answer to a call. It waits until all earlier writes are durable.</summary>
    public abstract record Told : Effect;

    public sealed record Chosen(Value Value) : Told;

    /// <summary>Answers a read: nothing was chosen when it began.</summary>
    public sealed record Undecided : Told;
}

/// <summary>The effects of one step, in order. <see cref="Outbox"/> delays messages until earlier events are durable.</summary>
internal sealed class Effects : IReadOnlyList<Effect>
{
    private readonly List<Effect> effects = [];

    public int Count => effects.Count;

    public Effect this[int index] => effects[index];

    public void Persist(Event @event) => effects.Add(new Effect.Persist(@event));

    public void Send(NodeId to, Message message) => effects.Add(new Effect.Send(to, message));

    /// <inheritdoc cref="Effect.Send.Overtakes"/>
    public void SendNow(NodeId to, Message message) => effects.Add(new Effect.Send(to, message, Overtakes: true));

    public void StartTimer(Timer timer, TimeSpan min, TimeSpan max) => effects.Add(new Effect.StartTimer(timer, min, max));

    public void StopTimer(Timer timer) => effects.Add(new Effect.StopTimer(timer));

    public void Tell(Effect.Told told) => effects.Add(told);

    public void Clear() => effects.Clear();

    public List<Effect>.Enumerator GetEnumerator() => effects.GetEnumerator();

    IEnumerator<Effect> IEnumerable<Effect>.GetEnumerator() => GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
