using System.Diagnostics;
using System.Diagnostics.Tracing;
using Microsoft.Data.Sqlite;

namespace Paxos.TestKit.Runtime;

/// <summary>Hears of each timer on the thread that starts it. A run fails if <see cref="SystemTimers"/> cannot take its timer.</summary>
internal sealed class RealTimerWatch : EventListener
{
    private const string Source = "System.Diagnostics.Eventing.FrameworkEventSource";
    private const EventKeywords ThreadTransfer = (EventKeywords)0x10;
    private const int TransferSent = 150;
    private const int KindOfTimers = 1;

    private static readonly Lazy<RealTimerWatch> Instance = new(() => new RealTimerWatch());

    /// <summary>Watches until the process ends.</summary>
    public static void Start() => _ = Instance.Value;

    protected override void OnEventSourceCreated(EventSource eventSource)
    {
        if (eventSource.Name == Source)
            EnableEvents(eventSource, EventLevel.Informational, ThreadTransfer);
    }

    protected override void OnEventWritten(EventWrittenEventArgs eventData)
    {
        if (eventData is not { EventId: TransferSent, Payload: [_, KindOfTimers, ..] })
            return;
        if (SystemTimers.TryTakeNext() || Step.Current is not { } step)
            return;
        // The timer of a connection pool only closes idle connections.
        if (new StackTrace().GetFrames().Any(frame => frame.GetMethod()?.DeclaringType?.Assembly == typeof(SqliteConnection).Assembly))
            return;
        step.Process.Loop.Fail(new SimulationException(
            $"A real timer was started by {step}:\n{CallStack.Here()}\nPass VirtualTime.Clock or the node's clock to Task.Delay, WaitAsync "
            + "and CancellationTokenSource, or use Akka's scheduler. Instead of a timeout for Ask, use Ask(...).WaitAsync(timeout, clock)."));
    }
}
