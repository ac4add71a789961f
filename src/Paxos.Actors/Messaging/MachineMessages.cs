using System.Runtime.CompilerServices;
using Akka.Actor;
using Paxos.Actors.Log;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;

namespace Paxos.Actors.Messaging;

/// <summary>Applies a command to a state machine. The reply is <see cref="MachineResult{TResult}"/>.</summary>
public sealed record Apply<TCommand, TResult>(string Machine, TCommand Command, object? Request = null) : GatewayCall(Request)
{
    public string? IdempotencyKey { get; init; }

    internal override string MachineName => Machine;

    internal override IRevocable? LogOf(IPaxos paxos) =>
        (paxos.StateMachine<TCommand, TResult>(Machine) as StateMachineClient<TCommand, TResult>)?.Log;

    internal override async Task<GatewayReply> RunAsync(IPaxos paxos, CallOptions options)
    {
        var machine = paxos.StateMachine<TCommand, TResult>(Machine);
        machine = (machine as StateMachineClient<TCommand, TResult>)?.With(options) ?? machine;
        return new MachineResult<TResult>(Machine, await machine.ApplyAsync(Command, IdempotencyKey).ConfigureAwait(false));
    }
}

/// <summary>Queries a state machine. The reply is <see cref="MachineResult{TResult}"/>.</summary>
public sealed record Query<TCommand, TResult>(string Machine, TCommand Question, object? Request = null) : GatewayCall(Request)
{
    public Consistency Consistency { get; init; }

    internal override bool IsRead => true;

    internal override bool IsLocal => Consistency == Consistency.Local;

    internal override async Task<GatewayReply> RunAsync(IPaxos paxos, CallOptions options) =>
        new MachineResult<TResult>(Machine, await paxos.StateMachine<TCommand, TResult>(Machine).QueryAsync(Question, Consistency).ConfigureAwait(false));
}

/// <summary>Subscribes to <see cref="MachineChanged{TResult}"/>.</summary>
/// <param name="Key">The topic of the machine's notifications.</param>
public sealed record Subscribe<TCommand, TResult>(string Machine, string Key, IActorRef Subscriber, object? Request = null)
    : GatewaySubscription(Subscriber, Request)
{
    /// <summary>True: <see cref="Key"/> is a prefix.</summary>
    public bool IsPrefix { get; init; }

    /// <summary>The events begin after this position. Null: they begin with a reset.</summary>
    public WatchPosition? After { get; init; }

    /// <summary>How fresh a reset is. <see cref="Consistency.Local"/> needs no quorum.</summary>
    public Consistency Consistency { get; init; }

    /// <inheritdoc cref="Subscribe{T}.OnUnreadable"/>
    public Action<UnreadableValue>? OnUnreadable { get; init; }

    internal override (string? Machine, string Key) Target => (Machine, Key);

    internal override GatewaySubscription Identity => this with { After = null, OnUnreadable = null };

    internal override async IAsyncEnumerable<GatewayReply> WatchAsync(
        IPaxos paxos, Action<Action> inOrder, [EnumeratorCancellation] CancellationToken ct)
    {
        var options = new WatchOptions { Consistency = Consistency, OnUnreadable = Ordered(OnUnreadable, inOrder) };
        var events = paxos.StateMachine<TCommand, TResult>(Machine).WatchAsync(Key, IsPrefix, After, options, ct);
        await foreach (var @event in events.ConfigureAwait(false))
            yield return new MachineChanged<TResult>(Machine, @event);
    }
}

public sealed record MachineResult<TResult>(string Machine, TResult Result) : GatewayReply;

public sealed record MachineChanged<TResult>(string Machine, MachineEvent<TResult> Event) : GatewayReply
{
    /// <inheritdoc cref="Changed{T}.Position"/>
    public WatchPosition Position => Event.Position;
}
