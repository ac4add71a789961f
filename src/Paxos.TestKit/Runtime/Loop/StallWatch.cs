using Akka.Actor;
using Akka.Dispatch.SysMsg;
using static System.FormattableString;

namespace Paxos.TestKit.Runtime;

/// <summary>Counts the work at one instant of virtual time, and names the culprit if that work does not end.</summary>
internal sealed class StallWatch
{
    /// <summary>Most instants have fewer steps, and need no watch.</summary>
    public const int UnwatchedSteps = 200;

    // One step handles many messages, and a failure costs as much as hundreds of steps. So the limit of steps alone would take minutes.
    private const int MaxMessages = 10_000_000;
    private const int MaxWaitingMessages = 5_000_000;
    private const int MaxEqualFailures = 2_000;
    private const int MaxFailuresOfOneActor = 20_000;
    private const int MaxReplacedChildren = 10_000;
    private const int MaxFailures = 100_000;
    private const long MaxAllocatedBytes = 32L << 30;
    private const int StepsPerHeapCheck = 256;
    private const int MaxStepsToNextMessage = 1_000;
    private const int MaxMessageLength = 500;

    // The run must fail before the process runs out of memory, also in a small container.
    private static readonly long MaxHeapGrowth = Math.Min(2L << 30, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 3);

    private readonly Dictionary<object, Tally> tallies = [];
    private readonly long allocatedAtStart = GC.GetAllocatedBytesForCurrentThread();
    private readonly long heapAtStart = GC.GetTotalMemory(forceFullCollection: false);
    private long steps = UnwatchedSteps;
    private long messages;
    private int failures;
    private (Tally Culprit, string Reason, long Step)? verdict;

    private long AllocatedBytes => GC.GetAllocatedBytesForCurrentThread() - allocatedAtStart;

    /// <summary>Counts a step that has just run. Returns the failure of the run, or null if the run may go on.</summary>
    /// <param name="handled">The number of messages that the step has handled.</param>
    public SimulationException? Add(Step step, int handled)
    {
        var cell = ActorNames.CellOf(step.Work);
        var tally = TallyOf(step.Process, cell);
        (steps, messages, tally.Work) = (steps + 1, messages + handled, tally.Work + 1 + handled);
        if (verdict is null && (CheckFailures(tally) ?? CheckVolume(tally)) is var (found, why))
            verdict = (found, why, steps);
        if (cell is { IsTerminated: true })
            tallies.Remove(cell);
        if (verdict is not var (culprit, reason, since))
            return null;
        // Akka.NET forgets a message that was handled without an exception, so the report waits for the next one.
        if (culprit.Message is null && culprit.Cell?.Mailbox?.MessageQueue.TryDequeue(out var next) == true)
            culprit.Message = next.Message;
        return culprit is { Message: null, Failure: null } && steps < since + MaxStepsToNextMessage ? null : Describe(culprit, reason);
    }

    private (Tally, string)? CheckFailures(Tally actor)
    {
        if (actor.Cell is not { Parent: ActorRefWithCell { Underlying: ActorCell parentCell } } cell
            || ActorCounters.NewestSystemMessage(parentCell) is not Failed failed
            || failed == actor.Failure || !failed.Child.Equals(cell.Self))
        {
            return null;
        }
        var parent = TallyOf(actor.Process, parentCell);
        parent.Failure = actor.Failure = failed;
        // An actor that fails at different messages may be working through rows, some of which are bad.
        var isRepeat = cell.CurrentMessage is null or Status.Failure || Equals(cell.CurrentMessage, actor.Message);
        actor.Message = cell.CurrentMessage ?? actor.Message;
        // An actor that works off a backlog of bad messages makes progress.
        var waiting = cell.NumberOfMessages;
        if (waiting >= actor.WaitingAtFailure
            && (++actor.Failures == MaxFailuresOfOneActor || (isRepeat && ++actor.EqualFailures == MaxEqualFailures)))
        {
            return (actor, Invariant($"has failed {actor.Failures:N0} times"));
        }
        actor.WaitingAtFailure = waiting;
        // Children that fail side by side count as one.
        if (parent.FailedChild is not { IsTerminated: false })
            (parent.FailedChild, parent.ReplacedChildren) = (cell, parent.ReplacedChildren + 1);
        if (parent.ReplacedChildren > MaxReplacedChildren)
            return (parent, Invariant($"has replaced {MaxReplacedChildren:N0} failed children"));
        return ++failures == MaxFailures ? (actor, Invariant($"had the last of {MaxFailures:N0} failures")) : null;
    }

    private (Tally, string)? CheckVolume(Tally last)
    {
        if (last.Cell?.NumberOfMessages > MaxWaitingMessages)
            return (last, Invariant($"has got more than {MaxWaitingMessages:N0} messages that still wait"));
        var excess = steps >= VirtualLoop.MaxStepsAtOneTime ? Invariant($"{VirtualLoop.MaxStepsAtOneTime:N0} steps")
            : messages >= MaxMessages ? Invariant($"{MaxMessages:N0} messages")
            : steps % StepsPerHeapCheck != 0 ? null
            : AllocatedBytes > MaxAllocatedBytes ? Invariant($"work that has allocated {MaxAllocatedBytes >> 30} GiB")
            : HasFilledHeap() ? Invariant($"work that has filled {MaxHeapGrowth >> 20:N0} MiB of memory")
            : null;
        return excess is null ? null : (tallies.Values.MaxBy(each => each.Work)!, $"was busiest in {excess}");
    }

    // Other specs share the heap, so this thread must have allocated that much itself.
    private bool HasFilledHeap() => AllocatedBytes > MaxHeapGrowth
        && GC.GetTotalMemory(forceFullCollection: false) - heapAtStart > MaxHeapGrowth
        && GC.GetTotalMemory(forceFullCollection: true) - heapAtStart > MaxHeapGrowth / 2;

    private Tally TallyOf(VirtualProcess process, ActorCell? cell)
    {
        var key = cell ?? (object)process;
        return tallies.TryGetValue(key, out var known) ? known : tallies[key] = new Tally(process, cell);
    }

    private static SimulationException Describe(Tally culprit, string reason)
    {
        var name = Step.Describe(culprit.Process.Name, culprit.Cell?.Self.Path);
        var text = $"The time cannot advance, because some code never rests. At one instant, {name} {reason}.";
        if (culprit.Message is { } message && $"{message}" is var shown)
            text += $"\nIts last message ({message.GetType().Name}): {shown[..Math.Min(shown.Length, MaxMessageLength)]}";
        if (culprit.Failure is { } failure)
            text += $"\nThe last exception of {failure.Child.Path.ToStringWithoutAddress()}: {failure.Cause}";
        return new SimulationException(text);
    }

    /// <summary>The work of one actor, or of the tasks of one process.</summary>
    private sealed class Tally(VirtualProcess process, ActorCell? cell)
    {
        public VirtualProcess Process => process;

        public ActorCell? Cell => cell;

        public long Work { get; set; }

        public object? Message { get; set; }

        /// <summary>The last failure of the actor, or of one of its children.</summary>
        public Failed? Failure { get; set; }

        public int Failures { get; set; }

        public int EqualFailures { get; set; }

        public int WaitingAtFailure { get; set; }

        public ActorCell? FailedChild { get; set; }

        public int ReplacedChildren { get; set; }
    }
}
