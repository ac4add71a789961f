using Akka.Actor;
using Akka.Event;
using Paxos.Actors;
using Paxos.Coordination;

namespace Paxos.TestKit.Tests.Clusters;

/// <summary>Writes a report once a second, while it holds the lock.</summary>
public sealed class FencedReportWriter : ReceiveActor, IWithTimers
{
    private IHeldLock? held;

    public FencedReportWriter(string node, ReportStore store, TimeProvider clock)
    {
        ReceiveAsync<string>(text => text == "start", async _ =>
        {
            held = await PaxosExtension.For(Context.System).Lock("report").AcquireAsync();
            Timers.StartPeriodicTimer("write", "write", TimeSpan.Zero, TimeSpan.FromSeconds(1));
        });
        ReceiveAsync<string>(text => text == "write", async _ =>
        {
            if (!held!.IsHeld)
                return;
            await Task.Delay(TimeSpan.FromMilliseconds(100), clock);    // builds the report
            Context.GetLogger().Info("writes the report");
            store.Write(node, held.Token);
        });
        Self.Tell("start");
    }

    public ITimerScheduler Timers { get; set; } = null!;
}
