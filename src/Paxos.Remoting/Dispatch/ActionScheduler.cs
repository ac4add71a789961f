using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace Paxos.Remoting.Dispatch;

/// <summary>Reduces the six kinds of timers in Akka's scheduler to one method.</summary>
internal abstract class ActionScheduler(Config config, ILoggingAdapter log) : SchedulerBase(config, log)
{
    /// <param name="interval">Null: the action runs once.</param>
    protected abstract void Schedule(TimeSpan delay, TimeSpan? interval, Action action, ICancelable? cancelable);

    protected override void InternalScheduleTellOnce(TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable? cancelable) =>
        Schedule(delay, interval: null, () => Deliver(receiver, message, sender), cancelable);

    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender, ICancelable? cancelable) =>
        Schedule(initialDelay, interval, () => Deliver(receiver, message, sender), cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable? cancelable) =>
        Schedule(delay, interval: null, action, cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable? cancelable) =>
        Schedule(delay, interval: null, action.Run, cancelable);

    protected override void InternalScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable? cancelable) =>
        Schedule(initialDelay, interval, action, cancelable);

    protected override void InternalScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable? cancelable) =>
        Schedule(initialDelay, interval, action.Run, cancelable);

    // Akka's scheduler exempts a message for a local actor from akka.actor.serialize-messages, with a wrapper that is not public.
    private static void Deliver(ICanTell receiver, object message, IActorRef sender)
    {
        if (receiver is ActorRefWithCell { Underlying: ActorCell { System.Settings.SerializeAllMessages: true } cell }
            && cell.GetType() == typeof(ActorCell))
        {
            cell.Dispatcher.Dispatch(cell, new Envelope(message, sender ?? cell.System.DeadLetters));
        }
        else
        {
            receiver.Tell(message, sender);
        }
    }
}
