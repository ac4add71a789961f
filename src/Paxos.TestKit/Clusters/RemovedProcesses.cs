using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Clusters;

/// <summary>Starts a process again after Akka.Cluster has removed it, as a service manager would.</summary>
internal sealed class RemovedProcesses(VirtualLoop loop, Action<string> start)
{
    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(1);

    private readonly HashSet<string> waiting = [];
    private bool hasEnded;

    public bool AreBack(string? except) => waiting.All(name => name == except);

    public void End() => hasEnded = true;

    public void OnRemoved(Machine machine)
    {
        waiting.Add(machine.Name);
        _ = loop.Outside.RunAsync(async () =>
        {
            await machine.Ended;
            await VirtualTime.DelayAsync(Delay);
            waiting.Remove(machine.Name);
            try
            {
                if (!hasEnded && machine.Running is null && machine.Ended.IsCompleted)
                    start(machine.Name);
            }
            catch (Exception e)
            {
                loop.Fail(e);
            }
        });
    }
}
