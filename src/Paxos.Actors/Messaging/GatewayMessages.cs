using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Paxos.Actors.Registers;

namespace Paxos.Actors.Messaging;

/// <summary>A message for a <see cref="PaxosGateway"/> in the same actor system. Its sender gets exactly one <see cref="GatewayReply"/>.</summary>
/// <param name="Request">Any object. Every reply and event carries it back.</param>
public abstract record GatewayRequest(object? Request) : INoSerializationVerificationNeeded;

/// <summary>A request that is one call of the cluster.</summary>
public abstract record GatewayCall(object? Request) : GatewayRequest(Request)
{
    internal Author Author { get; } = Author.Current;

    internal virtual bool IsRead => false;

    internal virtual bool IsLocal => false;

    /// <summary>Empty: the command is for the registers.</summary>
    internal virtual string MachineName => "";

    /// <summary>The fencing tokens that the call's writes carry.</summary>
    internal virtual IEnumerable<ulong> FencingTokens => [];

    /// <summary>Returns the log of the command. Null: the app has passed an implementation of its own.</summary>
    internal virtual IRevocable? LogOf(IPaxos paxos) => (paxos.Registers as ReplicatedRegisters)?.Calls;

    internal virtual bool MayBeAppliedDespite(Exception cause) => cause is not
        (NotAppliedException or SessionExpiredException or StaleFencingTokenException or KeyConflictException or ArgumentException);

    internal abstract Task<GatewayReply> RunAsync(IPaxos paxos, CallOptions options);

    private protected static IRegisterStore RegistersOf(IPaxos paxos, CallOptions options) =>
        (paxos.Registers as ReplicatedRegisters)?.With(options) ?? paxos.Registers;
}

/// <summary>
/// A request for events. The sender gets <see cref="Subscribed"/>. The subscriber gets events until it stops or is unsubscribed, or until a
/// <see cref="RequestFailed"/> tells it that the subscription has ended. A subscription outlasts outages, overload and unreadable values.
/// It fails if the request is invalid, a permission is missing, or the node, the client or the gateway has stopped.
/// </summary>
/// <remarks>
/// A subscription replaces an earlier one of its subscriber that differs at most in <c>After</c>, the codec and <c>OnUnreadable</c>.
/// So an actor may subscribe in <c>PreStart</c>, which runs again after each restart. If it keeps subscribing within 250 ms of the first
/// event, without an <see cref="Unsubscribe"/> in between, it probably fails at that event. The event then comes with growing pauses.
/// </remarks>
public abstract record GatewaySubscription(IActorRef Subscriber, object? Request) : GatewayRequest(Request)
{
    internal abstract (string? Machine, string Key) Target { get; }

    /// <summary>The subscription without the options that may differ if the subscriber asks for the same events again.</summary>
    internal virtual GatewaySubscription Identity => this;

    /// <param name="inOrder">Runs a callback of the app after the earlier events are sent, and before the later ones.</param>
    internal abstract IAsyncEnumerable<GatewayReply> WatchAsync(IPaxos paxos, Action<Action> inOrder, CancellationToken ct);

    private protected static Action<UnreadableValue>? Ordered(Action<UnreadableValue>? callback, Action<Action> inOrder) =>
        callback is null ? null : failure => inOrder(() => callback(failure));
}

/// <summary>Ends the subscriber's subscriptions to a key, prefix or topic. No event of them follows <see cref="Unsubscribed"/>.</summary>
public sealed record Unsubscribe(string Key, IActorRef Subscriber, object? Request = null) : GatewayRequest(Request)
{
    /// <summary>The state machine that has the topic. Null: the registers.</summary>
    public string? Machine { get; init; }
}

public abstract record GatewayReply : INoSerializationVerificationNeeded, IDeadLetterSuppression
{
    /// <summary>The <see cref="GatewayRequest.Request"/> of the message that this one answers.</summary>
    public object? Request { get; init; }
}

public sealed record Subscribed(string Key) : GatewayReply;

public sealed record Unsubscribed(string Key) : GatewayReply;

/// <param name="Original">The message that has failed.</param>
/// <param name="Cause">The exception that the method for the same call throws.</param>
public sealed record RequestFailed(GatewayRequest Original, Exception Cause) : GatewayReply
{
    /// <summary>False if the request certainly had no effect.</summary>
    public bool MayHaveBeenApplied => Original is GatewayCall { IsRead: false } call && call.MayBeAppliedDespite(Cause);
}
