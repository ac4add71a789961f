namespace Paxos.Actors.Messaging;

/// <summary>A request that lasts until it is ended: a subscription, or the hold of a lock, a leadership or a key.</summary>
/// <remarks>The gateway's actor calls all members. Only <see cref="HasEnded"/> may be read on other threads.</remarks>
internal abstract class StandingRequest
{
    private volatile bool hasEnded;

    /// <summary>The key, prefix, topic, lock or election.</summary>
    public abstract string Name { get; }

    /// <summary>True if the actor gets no further message of this request.</summary>
    public bool HasEnded => hasEnded;

    public RepeatPace Pace { get; private set; } = null!;

    protected ActorRequests Owner { get; private set; } = null!;

    public void Begin(ActorRequests owner, RepeatPace pace)
    {
        (Owner, Pace) = (owner, pace);
        Start();
    }

    /// <summary>Returns true if another request of the same actor and name asks for the same thing.</summary>
    public abstract bool IsSameAs(StandingRequest other);

    /// <summary>Goes on with the options of a repetition, and answers it when <see cref="Pace"/> permits.</summary>
    public abstract void Repeat(StandingRequest again);

    /// <summary>Gives up what other actors may be waiting for, because this actor keeps failing. The request goes on.</summary>
    public virtual void MakeWay()
    {
    }

    /// <summary>Ends the request, because the actor has asked for that or has stopped.</summary>
    public virtual void End() => hasEnded = true;

    /// <summary>Ends the request against the actor's will, and tells the actor.</summary>
    public virtual void Fail(Exception cause)
    {
        hasEnded = true;
        Pace.OnAnswer();
    }

    protected abstract void Start();

    /// <summary>Ends the request, because no retry can help it.</summary>
    protected void OnFailed(Exception cause)
    {
        if (HasEnded)
            return;
        Fail(cause);
        Owner.ForgetSoon(this);
    }
}
