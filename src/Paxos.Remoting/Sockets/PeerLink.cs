using Akka.Actor;

namespace Paxos.Remoting.Sockets;

/// <summary>
/// Sends messages to an actor in another actor system. If that system is down, Akka.Remote would log several lines for almost every
/// message. So the link first tests silently whether the address accepts connections.
/// </summary>
internal sealed class PeerLink(Address address, ICanTell target, TimeProvider time, LinkTest test)
{
    private const long MinPauseMs = 200;
    private const long UnusablePauseMs = 1000;
    private const long MaxPauseMs = 15_000;

    // An association that ends sooner counts as a failed attempt.
    private const long StableMs = 10_000;

    // An answer that comes this soon after the end of an association may have used that association.
    private const long LateAnswerMs = 1000;

    public static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(3);

    private readonly Lock gate = new();
    private volatile bool isOpen;
    private volatile bool hasAnswered;
    private volatile bool hasFailedTest;
    private volatile string? problem;
    private int runningTests;
    private long testedAt;
    private long newestResultOf;
    private long? endedAt;
    private long? associatedAt;
    private long closedUntil;
    private long pauseMs;

    // The last message that was sent during a test. Without it, the other system would get only the second heartbeat.
    private (object Message, IActorRef? Sender)? held;

    public Address Address => address;

    public LinkQuarantine Quarantine { get; } = new(address, time);

    /// <summary>False: the link drops almost all messages.</summary>
    public bool IsOpen => isOpen || Quarantine.Courier is not null;

    public bool HasAnswered => hasAnswered;

    /// <summary>True if the last test of the address has failed. False until the first test has ended.</summary>
    public bool HasFailedTest => hasFailedTest;

    public string? Problem => problem;

    private long Now => (long)time.GetElapsedTime(0).TotalMilliseconds;

    public bool IsTo(string host, int port) => address.Port == port && string.Equals(address.Host, host, StringComparison.OrdinalIgnoreCase);

    public void Tell(object message, IActorRef? sender)
    {
        if (Quarantine.Courier is { } courier)
            courier.Tell(message, sender);
        else if (isOpen || TryHold(message, sender))
            target.Tell(message, sender);
    }

    /// <summary>A message from the actor has arrived, so the address is right.</summary>
    public void OnAnswer()
    {
        if (hasAnswered && isOpen)
            return;
        lock (gate)
        {
            hasAnswered = true;
            // The address may lead elsewhere by now, so it needs a test.
            if (associatedAt is null && Now - endedAt < LateAnswerMs)
            {
                closedUntil = 0;
                return;
            }
            associatedAt ??= Now;
            isOpen = true;
        }
    }

    /// <summary>Another system has taken the address.</summary>
    public void ForgetAnswer()
    {
        lock (gate)
            (hasAnswered, isOpen) = (false, false);
    }

    public void OnBypassEnded()
    {
        lock (gate)
        {
            // The pauses keep growing if the bypass never connects.
            if (Quarantine.Courier is not null)
                (Quarantine.Courier, isOpen, pauseMs, closedUntil) = (null, false, 0, 0);
        }
    }

    public void OnAssociated()
    {
        Quarantine.OnAssociation(isUp: true);
        lock (gate)
        {
            associatedAt = Now;
            if (hasAnswered)
                isOpen = true;
        }
    }

    public void OnEnded()
    {
        Quarantine.OnAssociation(isUp: false);
        lock (gate)
        {
            if (Now - associatedAt >= StableMs)
                pauseMs = 0;
            (associatedAt, endedAt) = (null, Now);
            if (isOpen)
                Pause();
        }
    }

    private void Pause()
    {
        isOpen = false;
        closedUntil = Now + pauseMs;
        pauseMs = Math.Clamp(pauseMs * 2, MinPauseMs, MaxPauseMs);
    }

    private bool TryHold(object message, IActorRef? sender)
    {
        lock (gate)
        {
            if (isOpen)
                return true;
            if ((runningTests == 0 && Now >= closedUntil) || Now - testedAt >= test.MaxInterval.TotalMilliseconds)
            {
                (runningTests, testedAt) = (runningTests + 1, Now);
                _ = Task.Run(TestAsync);
            }
            if (runningTests > 0)
                held = (message, sender);
            return false;
        }
    }

    private async Task TestAsync()
    {
        var startedAt = Now;
        var (finding, why) = await test.RunAsync(this, ConnectTimeout).ConfigureAwait(false);
        bool sends;
        (object, IActorRef?)? last = null;
        lock (gate)
        {
            runningTests--;
            // A later test has ended sooner.
            if (startedAt < newestResultOf)
                return;
            newestResultOf = startedAt;
            sends = isOpen || finding == LinkFinding.Usable || (finding == LinkFinding.Doubtful && Now >= closedUntil);
            problem = sends ? null : why;
            hasFailedTest = finding != LinkFinding.Usable;
            if (runningTests == 0 || sends)
                (last, held) = (held, null);
            if (sends && hasAnswered)
                isOpen = true;
            else if (sends)
                Pause();
            else if (finding != LinkFinding.Doubtful)
                closedUntil = Now + (finding == LinkFinding.Unusable ? UnusablePauseMs : MinPauseMs);
        }
        if (sends && last is var (message, sender))
            target.Tell(message, sender);
    }
}
