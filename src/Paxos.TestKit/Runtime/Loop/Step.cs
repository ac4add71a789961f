using Akka.Actor;

namespace Paxos.TestKit.Runtime;

/// <summary>One piece of work of a process. It takes no virtual time.</summary>
/// <param name="Work">A mailbox, an item of the thread pool, or an <see cref="Action"/>.</param>
/// <param name="WaitsDuringPause">False: the step runs even while its process is paused.</param>
internal sealed record Step(VirtualProcess Process, object Work, bool WaitsDuringPause = true)
{
    private static readonly AsyncLocal<Step?> Flowing = new(OnChanged);

    /// <summary>The step in which the running code began. It flows with the execution context, also to other threads.</summary>
    public static Step? Current { get => Flowing.Value; set => Flowing.Value = value; }

    /// <summary>Null: the step is not an actor's.</summary>
    public Type? ActorType => ActorNames.CellOf(Work)?.Props?.Type;

    public static string Describe(string process, ActorPath? actor) =>
        actor is null ? $"code of {process}" : $"the actor {actor.ToStringWithoutAddress()} of {process}";

    public override string ToString() => Describe(Process.Name, ActorNames.PathOf(Work));

    private static void OnChanged(AsyncLocalValueChangedArgs<Step?> change)
    {
        var (left, entered) = (change.PreviousValue?.Process.Loop, change.CurrentValue?.Process.Loop);
        if (left == entered)
            return;
        left?.Guests.OnLeave();
        entered?.Guests.OnEnter(change.CurrentValue!);
    }
}
