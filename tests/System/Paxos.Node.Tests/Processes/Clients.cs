using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Paxos.Node.Tests.Processes;

/// <summary>Clients on all nodes that propose different values for the same names, and record the answers.</summary>
internal sealed class Clients : IAsyncDisposable
{
    private readonly ProcessCluster cluster;
    private readonly string run;
    private readonly CancellationTokenSource stop = new();
    private readonly Task[] asking;
    private int answers;
    private int failures;

    public Clients(ProcessCluster cluster, string run)
    {
        this.cluster = cluster;
        this.run = run;
        asking = [.. cluster.Ids.Select(id => Task.Run(() => AskAsync(id)))];
    }

    public ConcurrentDictionary<string, string> Told { get; } = new();

    public ConcurrentQueue<string> Contradictions { get; } = new();

    // Shows that the faults had an effect.
    public int Failures => failures;

    public Task MoreAnswersAsync(int count)
    {
        var goal = Volatile.Read(ref answers) + count;
        return Eventually.HoldsAsync(
            () => Task.FromResult(Volatile.Read(ref answers) >= goal),
            () => $"no {count} more answers came: {answers} of {goal}, {failures} failures");
    }

    public async Task StopAsync()
    {
        await stop.CancelAsync();
        await Task.WhenAll(asking);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        stop.Dispose();
    }

    private async Task AskAsync(string id)
    {
        // A dead node refuses connections at once. Without pauses, its clients would take the CPU time that the other nodes need.
        using var pause = new PeriodicTimer(Eventually.Interval);
        for (var i = 0; !stop.IsCancellationRequested; i++)
        {
            var name = $"{run}/{i}";
            try
            {
                var (code, text) = await cluster.DecideAsync(id, name, $"{id}-{i}");
                if (code == HttpStatusCode.OK)
                    Hear(name, text);
                else
                    Interlocked.Increment(ref failures);
            }
            catch (Exception e) when (e is HttpRequestException or SocketException or OperationCanceledException)
            {
                Interlocked.Increment(ref failures);
                await pause.WaitForNextTickAsync();
            }
        }
    }

    private void Hear(string name, string value)
    {
        if (Told.GetOrAdd(name, value) is var first && first != value)
            Contradictions.Enqueue($"{name}: {first} and {value}");
        Interlocked.Increment(ref answers);
    }
}
