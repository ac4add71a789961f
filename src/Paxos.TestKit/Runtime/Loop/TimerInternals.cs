using System.Reflection;

namespace Paxos.TestKit.Runtime;

/// <summary>The private members of .NET behind <c>Task.Delay</c>, <c>CancellationTokenSource</c> and <c>Timer</c>.</summary>
/// <remarks>Each timer belongs to a queue, whose lock protects it. The constructor throws if a member is missing.</remarks>
internal sealed class TimerInternals
{
    public const uint Never = uint.MaxValue;

    private const BindingFlags Any = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static;
    private const string Queue = "System.Threading.TimerQueue";
    private const string Timer = "System.Threading.TimerQueueTimer";

    private readonly FieldInfo first = Field(Queue, "_shortTimers"), gate = Field(Queue, "<SharedLock>k__BackingField");
    private readonly FieldInfo isScheduled = Field(Queue, "_isTimerScheduled"), threshold = Field(Queue, "_currentAbsoluteThreshold");
    private readonly FieldInfo next = Field(Timer, "_next"), owner = Field(Timer, "_associatedTimerQueue");
    private readonly FieldInfo due = Field(Timer, "_dueTime"), period = Field(Timer, "_period"), start = Field(Timer, "_startTicks");
    private readonly FieldInfo callback = Field(Timer, "_timerCallback"), hasFired = Field(Timer, "_everQueued");
    private readonly MethodInfo add = Method(Queue, "UpdateTimer"), remove = Method(Queue, "DeleteTimer"), fire = Method(Timer, "Fire");

    /// <summary>A new timer takes one of these queues, by the number of its CPU.</summary>
    public object[] Queues { get; } = (object[])Method(Queue, "get_Instances").Invoke(null, null)!;

    public Lock LockOf(object queue) => (Lock)gate.GetValue(queue)!;

    /// <summary>Returns a queue that never fires, because it believes that it is about to, and that keeps its timers in one list.</summary>
    /// <param name="sibling">The queue whose lock it shares.</param>
    public object NewIdleQueue(object sibling)
    {
        var queue = Activator.CreateInstance(TypeOf(Queue), Any, null, [0], null)!;
        gate.SetValue(queue, gate.GetValue(sibling));
        isScheduled.SetValue(queue, true);
        threshold.SetValue(queue, long.MaxValue);
        return queue;
    }

    /// <summary>Returns the running timers of an idle queue.</summary>
    public List<object> TimersIn(object queue)
    {
        List<object> timers = [];
        for (var timer = first.GetValue(queue); timer is not null; timer = next.GetValue(timer))
            timers.Add(timer);
        return timers;
    }

    public (uint DueMs, uint PeriodMs) TimesOf(object timer) => ((uint)due.GetValue(timer)!, (uint)period.GetValue(timer)!);

    public Delegate CallbackOf(object timer) => (Delegate)callback.GetValue(timer)!;

    /// <summary>Each change of a timer, and its end, replace the mark with a number that is not negative.</summary>
    public long MarkOf(object timer) => (long)start.GetValue(timer)!;

    public void Mark(object timer, long mark) => start.SetValue(timer, mark);

    /// <summary>Both queues must have the same lock.</summary>
    public void Move(object timer, object queue)
    {
        var (dueMs, periodMs) = TimesOf(timer);
        Stop(timer);
        owner.SetValue(timer, queue);
        add.Invoke(queue, [timer, dueMs, periodMs]);
    }

    public void Stop(object timer) => remove.Invoke(owner.GetValue(timer), [timer]);

    public void Fire(object timer)
    {
        hasFired.SetValue(timer, true);
        fire.Invoke(timer, BindingFlags.DoNotWrapExceptions, null, [false], null);
    }

    private static Type TypeOf(string name) => Type.GetType(name) ?? throw new MissingMemberException(name);

    private static FieldInfo Field(string type, string name) =>
        TypeOf(type).GetField(name, Any) ?? throw new MissingFieldException(type, name);

    private static MethodInfo Method(string type, string name) =>
        TypeOf(type).GetMethod(name, Any) ?? throw new MissingMethodException(type, name);
}
