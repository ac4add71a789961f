using System.Diagnostics;
using Paxos.Actors.Monitoring;

namespace Paxos.Node.Hosting;

/// <summary>
/// Prints a line each time the node's state changes. The reason for a wait changes often, and is printed at growing intervals.
/// </summary>
internal sealed class NodeNarrator(RunningNode node, NodeConfiguration configuration, NodeLog log)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    // Reading the status ten times a second would be a tenth of an idle node's work.
    private static readonly TimeSpan IntervalWhenReady = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(2);

    private string? said;
    private string? saidState;
    private TimeSpan pause;
    private long saidAt;
    private bool wasReady;

    public async Task RunAsync(CancellationToken ct)
    {
        using var timer = new PeriodicTimer(Interval);
        try
        {
            do
            {
                var status = node.Status;
                var line = Describe(status);
                var state = line.Split(':')[0];
                if (line != said && (state != saidState || Stopwatch.GetElapsedTime(saidAt) >= pause))
                {
                    pause = state == saidState ? pause * 2 : FirstPause;
                    (saidState, saidAt) = (state, Stopwatch.GetTimestamp());
                    log.Write(said = line);
                }
                if ((status.IsReady && line == said ? IntervalWhenReady : Interval) is var next && next != timer.Period)
                    timer.Period = next;
            }
            while (await timer.WaitForNextTickAsync(ct));
        }
        catch (OperationCanceledException)
        {
        }
    }

    private string Describe(NodeStatus status)
    {
        // An election is too short for a line of its own.
        var ready = status.IsReady
            || (wasReady && status.State == NodeState.Running && status.Groups.All(group => group is { QuorumConnected: true, Reason: null }));
        if (ready)
        {
            wasReady = true;
            return $"ready: serves {configuration.HttpUrl}";
        }
        return status.State switch
        {
            NodeState.Running => $"{(wasReady ? "not ready" : node.IsNew ? "starting" : "recovered")}: {status.Missing}",
            NodeState.Forming when configuration.Settings.Join || configuration.Settings.AutoJoin => $"joining: {status.Reason}",
            NodeState.Forming => $"forming: {status.Reason}",
            NodeState.Recovering => $"recovering: {status.Reason ?? "reads its journal"}",
            _ => $"{StatusDocument.NameOf(status.State)}: {status.Reason}",
        };
    }
}
