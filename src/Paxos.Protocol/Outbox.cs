namespace Paxos.Protocol;

/// <summary>Performs the effects of a role. A host implements the journal and the timers only if its role uses them.</summary>
internal interface IHost
{
    /// <summary>
    /// Begins to write the event. The host calls <see cref="Outbox.Persisted"/> when it is durable, in the order of the events.
    /// </summary>
    void Persist(Event @event) => throw new NotSupportedException($"{GetType().Name} has no journal.");

    void Send(NodeId to, Message message);

    void StartTimer(Timer timer, TimeSpan min, TimeSpan max) => throw new NotSupportedException($"{GetType().Name} has no timers.");

    void StopTimer(Timer timer) => throw new NotSupportedException($"{GetType().Name} has no timers.");

    void Tell(Effect.Told told);
}

/// <summary>
/// Holds a message back until all earlier events of its role are durable, also those of earlier steps. For example, a repeated Accept
/// causes no event, but its Accepted waits for the event of the first Accept.
/// </summary>
/// <remarks>
/// A role does not wait for the write. Otherwise, an acceptor could check an Accept against an old promise while a higher one is being
/// written. If a write fails, the host must restore the role from the journal, and drop the outbox.
/// </remarks>
internal sealed class Outbox
{
    // A Persist in the queue is not durable yet. It holds back all effects behind it.
    private readonly Queue<(Effect Effect, IHost Host)> held = new();

    public bool IsWaiting => held.Count > 0;

    /// <param name="host">Carries out these effects. Roles that persist common events use one outbox, but may have different hosts.</param>
    public void Add(Effects effects, IHost host)
    {
        foreach (var effect in effects)
        {
            switch (effect)
            {
                case Effect.Send { Overtakes: true } send:
                    host.Send(send.To, send.Message);
                    break;
                case Effect.StartTimer start:
                    host.StartTimer(start.Timer, start.Min, start.Max);
                    break;
                case Effect.StopTimer stop:
                    host.StopTimer(stop.Timer);
                    break;
                case Effect.Persist persist:
                    held.Enqueue((persist, host));
                    host.Persist(persist.Event);
                    break;
                default:
                    if (held.Count > 0)
                        held.Enqueue((effect, host));
                    else
                        Release(effect, host);
                    break;
            }
        }
    }

    public void Persisted()
    {
        held.Dequeue();
        while (held.TryPeek(out var next) && next.Effect is not Effect.Persist)
        {
            held.Dequeue();
            Release(next.Effect, next.Host);
        }
    }

    private static void Release(Effect effect, IHost host)
    {
        switch (effect)
        {
            case Effect.Send send:
                host.Send(send.To, send.Message);
                break;
            case Effect.Told told:
                host.Tell(told);
                break;
        }
    }
}
