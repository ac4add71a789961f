using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Paxos.Remoting;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Clusters;

/// <summary>
/// Has the methods of Akka's <c>TestProbe</c>, with timeouts in virtual time. The default timeout is 3 seconds. An expectation that is not
/// met throws a <see cref="SpecFailedException"/>.
/// </summary>
/// <remarks>Akka's own probe reads the real clock, and waits on a channel, whose readers continue on a real thread.</remarks>
[SuppressMessage("Performance", "CA1822", Justification = "Specs call these methods on a probe, as they do with Akka's.")]
public sealed class SimulatedProbe
{
    internal static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(3);

    private readonly Queue<(object Message, IActorRef Sender)> received = new();
    private TaskCompletionSource? arrived;

    internal SimulatedProbe(ExtendedActorSystem system, Machine machine)
    {
        // A system actor, so that it gets what the app's actors send while they stop.
        Ref = system.SystemActorOf(Props.Create(() => new Receiver(this)).WithDeploy(Deploy.Local));
        EventFilter = new SimulatedEventFilters(machine);
    }

    public IActorRef Ref { get; }

    /// <summary>The sender of the last message that an expectation has taken.</summary>
    public IActorRef LastSender { get; private set; } = ActorRefs.Nobody;

    /// <summary>Expects entries in the log of the probe's node.</summary>
    public SimulatedEventFilters EventFilter { get; }

    public void Send(IActorRef actor, object message) => actor.Tell(message, Ref);

    public void Reply(object message) => Send(LastSender, message);

    public void Watch(IActorRef actor) => Ref.Tell(new StartWatch(actor), ActorRefs.NoSender);

    /// <summary>Takes the next message, which must have this type.</summary>
    public async Task<T> ExpectMsgAsync<T>(TimeSpan? timeout = null)
    {
        var message = await NextAsync(timeout);
        return message is T expected ? expected : throw new SpecFailedException(
            $"Expected a {typeof(T).Name} within {(timeout ?? DefaultTimeout).TotalSeconds} s, but received {Describe(message)}.");
    }

    public async Task<T> ExpectMsgAsync<T>(T message, TimeSpan? timeout = null) =>
        await ExpectMsgAsync<T>(timeout) is var next && Equals(next, message)
            ? next
            : throw new SpecFailedException($"Expected {Describe(message)}, but received {Describe(next)}.");

    public async Task<T> ExpectMsgAsync<T>(Predicate<T> isMessage, TimeSpan? timeout = null) =>
        await ExpectMsgAsync<T>(timeout) is var next && isMessage(next)
            ? next
            : throw new SpecFailedException($"The message {Describe(next)} does not meet the condition.");

    public Task<Terminated> ExpectTerminatedAsync(IActorRef target, TimeSpan? timeout = null) =>
        ExpectMsgAsync<Terminated>(terminated => terminated.ActorRef.Equals(target), timeout);

    /// <summary>Drops messages until one meets the condition.</summary>
    public async Task<T> FishForMessageAsync<T>(Predicate<T> isMessage, TimeSpan? max = null)
    {
        var end = VirtualTime.Elapsed + TimerLimits.Finite(max ?? DefaultTimeout);
        while (await NextAsync(end - VirtualTime.Elapsed) is { } message)
        {
            if (message is T found && isMessage(found))
                return found;
        }
        throw new SpecFailedException($"No {typeof(T).Name} has met the condition within {(max ?? DefaultTimeout).TotalSeconds} s.");
    }

    public async Task ExpectNoMsgAsync(TimeSpan? duration = null)
    {
        if (await NextAsync(duration) is { } message)
            throw new SpecFailedException($"Expected no message, but received {Describe(message)}.");
    }

    /// <summary>Repeats the assertion until it passes. At the timeout, it throws the assertion's exception.</summary>
    /// <param name="interval">Null: 100 ms.</param>
    public async Task AwaitAssertAsync(Func<Task> assertion, TimeSpan? duration = null, TimeSpan? interval = null)
    {
        var end = VirtualTime.Elapsed + TimerLimits.Finite(duration ?? DefaultTimeout);
        while (true)
        {
            try
            {
                await assertion();
                return;
            }
            catch (Exception) when (VirtualTime.Elapsed < end)
            {
                var pause = TimeSpan.FromMilliseconds(Math.Max(1, interval?.TotalMilliseconds ?? 100));
                await VirtualTime.DelayAsync(TimerLimits.Clamp(pause));
            }
        }
    }

    /// <inheritdoc cref="AwaitAssertAsync(Func{Task}, TimeSpan?, TimeSpan?)"/>
    public Task AwaitAssertAsync(Action assertion, TimeSpan? duration = null, TimeSpan? interval = null) =>
        AwaitAssertAsync(() => Task.Run(assertion), duration, interval);

    /// <summary>Fails at once, because it would block the only thread. Use the asynchronous method.</summary>
    public T ExpectMsg<T>(TimeSpan? timeout = null) => throw Blocks(nameof(ExpectMsg));

    /// <inheritdoc cref="ExpectMsg{T}(TimeSpan?)"/>
    public T ExpectMsg<T>(T message, TimeSpan? timeout = null) => throw Blocks(nameof(ExpectMsg));

    /// <inheritdoc cref="ExpectMsg{T}(TimeSpan?)"/>
    public void ExpectNoMsg(TimeSpan? duration = null) => throw Blocks(nameof(ExpectNoMsg));

    private static SpecFailedException Blocks(string method) =>
        new($"{method} would block the only thread of the simulation. Use 'await probe.{method}Async(...)'.");

    private static string Describe(object? message) => message is null ? "nothing" : $"{message} ({message.GetType().Name})";

    private async Task<object?> NextAsync(TimeSpan? timeout)
    {
        if (received.Count == 0 && TimerLimits.Finite(timeout ?? DefaultTimeout) is { Ticks: > 0 } patience)
        {
            arrived = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            await Task.WhenAny(arrived.Task, VirtualTime.DelayAsync(TimerLimits.Clamp(patience)));
        }
        if (!received.TryDequeue(out var next))
            return null;
        LastSender = next.Sender;
        return next.Message;
    }

    private sealed record StartWatch(IActorRef Actor) : INoSerializationVerificationNeeded;

    private sealed class Receiver(SimulatedProbe probe) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (message is StartWatch watch)
            {
                Context.Watch(watch.Actor);
                return;
            }
            probe.received.Enqueue((message, Sender));
            probe.arrived?.TrySetResult();
        }
    }
}
