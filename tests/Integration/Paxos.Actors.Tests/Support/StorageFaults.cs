using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;

namespace Paxos.Actors.Tests;

/// <summary>What the nodes do while the storage of one of them has a fault.</summary>
public enum Workload
{
    None,
    Decisions,
    Registers,
}

/// <summary>The steps that the specs of readiness share, in virtual and in real time.</summary>
internal static class StorageFaults
{
    public static async Task RunAsync(this Workload workload, PaxosExtension node, int step)
    {
        // A sick leader may fail a call before another node takes over.
        var failure = await Record.ExceptionAsync(() => workload switch
        {
            Workload.Decisions => node.DecideAsync($"order/{step}", new string('v', 20_000)),
            Workload.Registers => node.Registers.WriteAsync("key", new byte[20_000]),
            _ => Task.CompletedTask,
        });
        Assert.True(failure is null or PaxosException, $"{failure}");
    }

    /// <summary>True if a rollout may stop the next node.</summary>
    public static bool IsReadyAndSettled(this NodeStatus status) => status is { IsReady: true, HasSettled: true };

    public static async Task DecidesAndWritesAsync(PaxosExtension node)
    {
        Assert.Equal("blue", await Eventually.SucceedsAsync(() => node.DecideAsync("color", "blue")));
        await Eventually.SucceedsAsync(() => node.Register<int>("size").WriteAsync(1));
    }
}
