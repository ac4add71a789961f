using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Platforms;
using Paxos.Node.Http;
using Paxos.Remoting;

namespace Paxos.Node.Hosting;

/// <summary>Passes the log to <see cref="RecentActivity"/>, and takes its samples.</summary>
internal sealed class ActivityActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    public ActivityActor(RecentActivity activity)
    {
        Receive<LogEvent>(entry =>
        {
            if (entry is not Debug && ConsoleLogger.Shows(entry))
                activity.Add(entry switch { Error => "error", Warning => "warning", _ => "info" }, NodeLog.MessageOf(entry));
        });
        Receive<Tick>(_ => activity.Sample());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(LogEvent));
        Timers.StartPeriodicTimer(Tick.Instance, Tick.Instance, Interval);
    }

    public static Props Props(RecentActivity activity) => LocalProps.Create(() => new ActivityActor(activity));
}
