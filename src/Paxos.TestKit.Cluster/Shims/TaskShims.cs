using System.Runtime.CompilerServices;

namespace Paxos.TestKit.AkkaCluster.Shims;

[ShimsOf("System.Threading.Tasks.Task")]
internal static class TaskShims
{
    /// <summary>Without a context or a scheduler, the continuation would go to a real thread. So this await gets a context.</summary>
    public static YieldAwaitable Yield()
    {
        if (Simulation.Current is { } run && SynchronizationContext.Current is null && TaskScheduler.Current == TaskScheduler.Default)
            SynchronizationContext.SetSynchronizationContext(new ForOneYield(run));
        return Task.Yield();
    }

    private sealed class ForOneYield(Simulation run) : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state)
        {
            if (Current == this)
                SetSynchronizationContext(null);
            run.Post(() => d(state));
        }
    }
}

/// <summary>Akka.NET blocks while it starts remoting, the cluster and sharding, and while a shard releases its lease.</summary>
internal static class BlockingWaits
{
    // After this virtual time, the real wait begins, and the kit reports it.
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    /// <summary>Called before each wait without a timeout.</summary>
    public static void Before(Task awaited)
    {
        if (awaited is { IsCompleted: false })
            Simulation.Current?.RunWhileBlocked(awaited, Limit);
    }

    public static bool Wait(Task self, TimeSpan timeout)
    {
        if (Simulation.Current is not { } run || self.IsCompleted)
            return self.Wait(timeout);
        run.RunWhileBlocked(self, timeout < TimeSpan.Zero ? Limit : timeout);
        return self.Wait(TimeSpan.Zero);
    }
}
