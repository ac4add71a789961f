using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Paxos.Remoting;
using Paxos.Remoting.Dispatch;

namespace Paxos.Actors.Tests.Remoting;

public sealed class SleepingSchedulerTests : IDisposable
{
    private static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(30);
    private static readonly TimeSpan Never = TimeSpan.MaxValue;

    private readonly SleepingScheduler scheduler = new(ConfigurationFactory.ParseString("akka.scheduler.tick-duration = 10ms"), NoLogger.Instance);
    private readonly BlockingCollection<string> fired = [];

    private IAdvancedScheduler Actions => scheduler;

    public void Dispose() => scheduler.Dispose();

    [Fact]
    public void A_timer_wakes_the_sleeping_thread_and_never_fires_early()
    {
        Actions.ScheduleOnce(Never, () => fired.Add("never"));
        var began = scheduler.MonotonicClock;
        Actions.ScheduleOnce(Soon, () => fired.Add(scheduler.MonotonicClock - began >= Soon ? "first" : "early"));
        Actions.ScheduleOnce(Soon, () => fired.Add("second"));
        Assert.Equal(("first", "second"), (Next(), Next()));
    }

    [Fact]
    public void A_repeated_action_ends_when_it_throws()
    {
        Actions.ScheduleRepeatedly(TimeSpan.Zero, Soon, () =>
        {
            fired.Add("action");
            Actions.ScheduleOnce(Soon * 3, () => fired.Add("end"));
            throw new InvalidOperationException("The action fails.");
        });
        Assert.Equal(("action", "end"), (Next(), Next()));
    }

    [Fact]
    public async Task A_scheduled_message_need_not_be_serializable()
    {
        var system = ActorSystem.Create("timers", ConfigurationFactory.ParseString("""
            akka.actor.serialize-messages = on
            akka.actor.serialization-bindings { "System.Object" = refuse }
            akka.actor.serializers { refuse = "Paxos.Actors.Tests.RefusingSerializer, Paxos.Actors.Tests" }
            """));
        var receiver = system.ActorOf(Props.Create(() => new Noting(fired)));
        await receiver.Ask<ActorIdentity>(new Identify(null));
        ((ITellScheduler)scheduler).ScheduleTellOnce(TimeSpan.Zero, receiver, new Version(1, 2), ActorRefs.NoSender);
        Assert.Equal("1.2", Next());
        await system.Terminate();
    }

    [Fact]
    public void A_repeated_timer_outlives_a_shortage_of_memory_and_ends_when_it_is_cancelled()
    {
        using var cancelable = new Cancelable(Actions);
        var count = 0;
        Actions.ScheduleRepeatedly(TimeSpan.Zero, Soon, Tick, cancelable);
        Assert.Equal(["1", "2", "3", "end"], [Next(), Next(), Next(), Next()]);

        void Tick()
        {
            fired.Add($"{++count}");
            if (count < 3)
                throw new InsufficientMemoryException();
            cancelable.Cancel();
            Actions.ScheduleOnce(Soon * 3, () => fired.Add("end"));
        }
    }

    [Fact]
    public void A_cancelled_timer_does_not_keep_its_message()
    {
        var message = ScheduleAndCancel();
        GC.Collect();
        Assert.False(message.IsAlive);
    }

    [Fact]
    public void A_receiver_that_blocks_does_not_stop_other_timers()
    {
        var released = new TaskCompletionSource();
        Actions.ScheduleOnce(TimeSpan.Zero, () => SameThreadQueue.Add(new Turn(() =>
        {
            Actions.ScheduleOnce(Soon, released.SetResult);
            fired.Add(released.Task.Wait(Eventually.Bound) ? "released" : "stuck");
        })));
        Assert.Equal("released", Next());
    }

    [Fact]
    public void A_scheduler_that_has_ended_refuses_timers()
    {
        scheduler.Dispose();
        Assert.Throws<SchedulerException>(() => Actions.ScheduleOnce(Soon, () => fired.Add("late")));
    }

    [Fact]
    public void Timers_that_are_not_cancelled_fire_once_at_the_end()
    {
        Actions.ScheduleOnce(Never, () => fired.Add("once"));
        Actions.ScheduleRepeatedly(Never, Soon, () => fired.Add("repeated"));
        Actions.ScheduleOnceCancelable(Never, () => fired.Add("cancelled")).Cancel();
        scheduler.Dispose();
        Assert.Equal(["once", "repeated"], fired);
    }

    [Fact]
    public void A_shared_cancelable_keeps_no_delivered_message()
    {
        using var shared = new Cancelable(Actions);
        var message = Deliver(shared);
        Actions.ScheduleOnce(Soon, () => Actions.ScheduleOnce(Soon, () => fired.Add("later")));
        Assert.Equal("later", Next());
        GC.Collect();
        Assert.False(message.IsAlive);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private WeakReference Deliver(ICancelable cancelable)
    {
        var message = new object();
        ((ITellScheduler)scheduler).ScheduleTellOnce(TimeSpan.Zero, ActorRefs.Nobody, message, ActorRefs.NoSender, cancelable);
        return new WeakReference(message);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private WeakReference ScheduleAndCancel()
    {
        var message = new object();
        var timer = scheduler.ScheduleTellOnceCancelable(Never, ActorRefs.Nobody, message, ActorRefs.NoSender);
        AwaitSleep();
        timer.Cancel();
        return new WeakReference(message);
    }

    // Afterwards, the scheduler's thread has looked at the next timer, and sleeps until it is due.
    private void AwaitSleep()
    {
        Thread? thread = null;
        Actions.ScheduleOnce(Soon, () => Volatile.Write(ref thread, Thread.CurrentThread));
        Assert.True(SpinWait.SpinUntil(() => Volatile.Read(ref thread)?.ThreadState.HasFlag(ThreadState.WaitSleepJoin) == true, Eventually.Bound));
    }

    private string Next() => fired.TryTake(out var next, Eventually.Bound) ? next : "nothing";

    private sealed class Noting(BlockingCollection<string> notes) : UntypedActor
    {
        protected override void OnReceive(object message) => notes.Add($"{message}");
    }
}
