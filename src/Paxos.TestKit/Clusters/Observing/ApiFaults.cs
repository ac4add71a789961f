using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Clusters;

/// <summary>The faults in progress that act on the calls and watches of an app.</summary>
internal sealed class ApiFaults
{
    private readonly List<(RandomKind Kind, VirtualProcess Target, Task End)> active = [];

    /// <summary>The watches that have missed a change and wait for their reset, with their processes.</summary>
    public Dictionary<object, VirtualProcess> PendingResets { get; } = [];

    /// <summary>The resets that a fault has caused within the history, so that a spec can tell them apart.</summary>
    public HashSet<(string Watch, VirtualProcess Process, ulong Revision)> InjectedResets { get; } = [];

    public bool HasPendingResets => PendingResets.Values.Any(process => !process.IsDead && !process.IsPaused);

    public bool IsQuotaFull => active.Exists(fault => fault.Kind == RandomKind.FullQuota);

    /// <summary>Returns the action that ends the fault.</summary>
    public Action Begin(RandomKind kind, VirtualProcess target)
    {
        var end = new TaskCompletionSource();
        active.Add((kind, target, end.Task));
        return () =>
        {
            active.Remove((kind, target, end.Task));
            end.SetResult();
        };
    }

    /// <summary>Returns a task that ends with this fault of the process, or null if the process has no such fault.</summary>
    public Task? EndOf(RandomKind kind, VirtualProcess target) => active.Find(fault => fault.Kind == kind && fault.Target == target).End;
}
