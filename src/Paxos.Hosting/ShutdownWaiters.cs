using System.Reflection;
using Akka.Actor;
using Paxos.Actors.Platforms;

namespace Paxos.Hosting;

/// <summary>Notices that code begins to wait for the end of an actor system whose shutdown is running.</summary>
/// <remarks>
/// Many apps end their actor system in <c>StopAsync</c>, and wait for it. The shutdown must not wait for such a service in turn. No public
/// API shows the cycle, so this class counts the continuations of two tasks. If .NET has no such field, only the timeouts end the cycle.
/// </remarks>
internal sealed class ShutdownWaiters
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

#pragma warning disable RS0030 // No public API shows who waits for a task.
    private static readonly FieldInfo? Continuations =
        typeof(Task).GetField("m_continuationObject", BindingFlags.NonPublic | BindingFlags.Instance);
#pragma warning restore RS0030

    private readonly ActorSystem system;
    private readonly Task shutdown;
    private readonly int before;

    public ShutdownWaiters(ActorSystem system)
    {
        // The shutdown is running, so Run only returns its task.
        (this.system, shutdown) = (system, CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.UnknownReason.Instance));
        before = Count();
    }

    /// <summary>Completes with the task, or when a waiter was added since this object was created.</summary>
    public async Task WaitUnlessAwaitedAsync(Task task)
    {
        while (!task.IsCompleted && !shutdown.IsCompleted && Count() <= before)
            await task.WaitAsync(Interval, Platform.Of(system).Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static int CountOf(Task task) => Continuations?.GetValue(task) switch
    {
        null => 0,
        List<object> all => all.Count,
        _ => 1,
    };

    // The code that has begun the shutdown always counts, although it may not be waiting yet.
    private int Count() => Math.Max(1, CountOf(shutdown)) + CountOf(system.WhenTerminated);
}
