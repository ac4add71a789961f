using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Remoting;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Network;

/// <summary>
/// A fault in a <see cref="FaultyNetwork"/>. It counts the messages that it affects, so that a spec can assert that it happened.
/// </summary>
public sealed class Fault
{
    private readonly Func<NodeEnvelope, bool> matches;
    private readonly string what;
    private readonly TimeProvider time;
    private readonly List<(int Count, TaskCompletionSource Reached)> waiting = [];
    private readonly Lock gate = new();
    private int left;
    private int fired;

    internal Fault(FaultKind kind, Func<NodeEnvelope, bool> matches, int times, string what, TimeProvider time)
    {
        Kind = kind;
        this.matches = matches;
        this.what = what;
        this.time = time;
        left = times;
        Times = times;
    }

    internal FaultKind Kind { get; }

    /// <summary><see cref="int.MaxValue"/>: the fault has no limit.</summary>
    internal int Times { get; }

    internal TimeSpan By { get; init; }

    // Only for a delay of all messages.
    private (string? From, string? To)? DelayedLink { get; init; }

    private Predicate<ActorMessage>? MatchesOfApp { get; init; }

    /// <summary>The number of messages that the fault has affected.</summary>
    public int Fired => Volatile.Read(ref fired);

    /// <summary>Ends the fault.</summary>
    public void Stop()
    {
        lock (gate)
            left = 0;
    }

    /// <summary>Waits until the fault has affected this many messages since it began.</summary>
    /// <param name="within">The timeout. Null: 60 seconds.</param>
    /// <exception cref="TimeoutException">The fault did not happen in time, so the spec does not test what it is meant to test.</exception>
    public async Task FiredAsync(int count = 1, TimeSpan? within = null)
    {
        TaskCompletionSource reached = new(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (gate)
        {
            if (fired >= count)
                return;
            waiting.Add((count, reached));
        }
        var bound = TimerLimits.Clamp(within ?? TimeSpan.FromSeconds(60));
        ArgumentOutOfRangeException.ThrowIfLessThan(bound, Timeout.InfiniteTimeSpan, nameof(within));
        try
        {
            await reached.Task.WaitAsync(bound, time).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            throw new TimeoutException($"This fault did not happen {count} times within {bound.TotalSeconds} s: {this}.");
        }
    }

    public override string ToString() => $"{what} (fired: {Fired})";

    /// <param name="sent">A <see cref="NodeEnvelope"/> or an <see cref="ActorMessage"/>.</param>
    internal bool Meets(object sent) =>
        (sent is NodeEnvelope envelope ? matches(envelope) : MatchesOfApp?.Invoke((ActorMessage)sent) == true) && Fire();

    // A fault for any node leaves the apps alone.
    internal bool MeetsCall(string from, string to, HashSet<string> apps) =>
        DelayedLink is var (sender, receiver)
        && (sender ?? from) == from
        && (receiver ?? to) == to
        && (apps.Contains(sender ?? "") || apps.Contains(receiver ?? ""))
        && Fire();

    private bool Fire()
    {
        lock (gate)
        {
            if (left == 0)
                return false;
            left--;
            fired++;
            foreach (var (_, reached) in waiting.FindAll(wait => wait.Count <= fired))
                reached.TrySetResult();
            return true;
        }
    }

    internal static Fault Of<TMessage>(
        TimeProvider time, FaultKind kind, string? from, string? to, int times, string? group, TimeSpan by, Func<TMessage, bool>? condition)
    {
        var isOfPaxos = typeof(TMessage).IsAssignableTo(typeof(Message));
        // Decisions and the log have messages of the same name. The end of the namespace distinguishes them.
        var name = isOfPaxos ? $"{typeof(TMessage).Namespace!.Split('.')[^1]}.{typeof(TMessage).Name}" : typeof(TMessage).Name;
        NodeId? sender = from is null ? null : new NodeId(from);
        NodeId? receiver = to is null ? null : new NodeId(to);
        GroupId? of = group is null ? null : new GroupId(group);
        return new Fault(
            kind,
            envelope => isOfPaxos && envelope.Message is TMessage message
                && (sender is null || envelope.From.Id == sender)
                && (receiver is null || envelope.To.Id == receiver)
                && (of is null || envelope.Group == of)
                && (condition is null || condition(message)),
            times,
            $"{kind} {(times == int.MaxValue ? "every" : $"{times}")} {name}"
                + (condition is null ? "" : " that meets the condition")
                + (by == default ? "" : $" by {by.TotalMilliseconds} ms")
                + $" from {from ?? "any node"} to {to ?? "any node"}{(group is null ? "" : $" in group {group}")}",
            time)
        {
            By = by,
            MatchesOfApp = sent => !isOfPaxos && (from ?? sent.From) == sent.From && (to ?? sent.To) == sent.To
                && AppMessages.Contains(sent.Message, condition ?? (_ => true)),
            DelayedLink = kind == FaultKind.Delay && typeof(TMessage) == typeof(Message) && group is null && condition is null
                ? (from, to)
                : null,
        };
    }
}

internal enum FaultKind
{
    Lose,
    Duplicate,
    Hold,
    Delay,
    Watch,
}
