using Akka.Actor;
using Paxos.Actors.Settings;

namespace Paxos.Actors.Roles;

/// <summary>The actor of a role, which restarts after a failure. <see cref="Tell"/> buffers messages while it is down.</summary>
internal sealed class SupervisedRole(string name, Props props, PaxosSettings settings) : INoSerializationVerificationNeeded
{
    // Further messages are dropped, and the senders repeat them.
    private const int MaxHeld = 64;

    private readonly Queue<(object Message, IActorRef Sender)> held = new();
    private readonly RestartDelay restarts = new(settings);

    public string Name => name;

    /// <summary>Those of the next start.</summary>
    public Props Props { get; set; } = props;

    /// <summary>Null while the role is down.</summary>
    public IActorRef? Child { get; private set; }

    /// <param name="suffix">Appended to the name of this actor.</param>
    public IActorRef Start(IActorContext context, string suffix = "")
    {
        Child = context.Watch(context.ActorOf(Props, name + suffix));
        while (held.TryDequeue(out var next))
            Child.Tell(next.Message, next.Sender);
        return Child;
    }

    public void Tell(object message, IActorRef sender)
    {
        if (Child is not null)
            Child.Tell(message, sender);
        else if (held.Count < MaxHeld)
            held.Enqueue((message, sender));
    }

    /// <summary>Returns the delay before the next start.</summary>
    public TimeSpan OnStopped(TimeSpan now)
    {
        Child = null;
        return restarts.Next(now);
    }
}

/// <summary>The delay before a failed role restarts. It doubles with each failure, up to the maximum.</summary>
internal sealed class RestartDelay(PaxosSettings settings)
{
    private TimeSpan lastFailure = TimeSpan.MinValue / 2;
    private TimeSpan delay;

    public TimeSpan Next(TimeSpan now)
    {
        var longer = now - lastFailure < settings.BackoffMax * 2 ? delay * 2 : settings.BackoffMin;
        delay = longer < settings.BackoffMin ? settings.BackoffMin : longer > settings.BackoffMax ? settings.BackoffMax : longer;
        lastFailure = now;
        return delay;
    }
}
