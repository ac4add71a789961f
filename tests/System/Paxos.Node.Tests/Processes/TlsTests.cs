using System.Collections.Concurrent;
using Paxos.Node.Cli;

namespace Paxos.Node.Tests.Processes;

[Collection(OneClusterAtATime.Name)]
[Trait("Tier", "nightly")]
public sealed class TlsTests : IDisposable
{
    private const string Off = "akka.remote.dot-netty.tcp.enable-ssl = off";
    private const string AcceptBoth = "paxos.tls.accept-both = on\npaxos.insecure = [nodes]";

    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task A_cluster_switches_to_TLS_node_by_node_and_no_write_fails()
    {
        var made = await CommandLineRun.Of("certificates", directory.Path, "a=127.0.0.1", "b=127.0.0.1", "c=127.0.0.1", "app");
        Assert.Equal(0, made.ExitCode);
        await using var cluster = new ProcessCluster();
        await cluster.InitializeAsync();
        await using var plain = new Writers(cluster, "");
        await plain.MoreAsync(100);

        await RestartAsync(cluster, $"{Off}\n{AcceptBoth}", plain);
        await using var secured = new Writers(cluster, Settings("app"));
        await secured.MoreAsync(100);
        await RestartAsync(cluster, AcceptBoth, plain, secured);
        await plain.DisposeAsync();
        await RestartAsync(cluster, "", secured);

        await secured.DisposeAsync();
        Assert.Empty(plain.Failures.Concat(secured.Failures));
        // Now the nodes refuse a client without TLS.
        await using var late = new Writers(cluster, "");
        await cluster["a"].WaitForLineAsync("it does not use TLS");
    }

    private static async Task RestartNodeAsync(ProcessCluster cluster, string id)
    {
        Assert.Equal(0, await cluster[id].SignalAsync("TERM"));
        cluster.Start(id);
        await cluster.ReadyAsync(id);
    }

    private async Task RestartAsync(ProcessCluster cluster, string more, params Writers[] writers)
    {
        cluster.SettingsOf = id =>
        {
            var file = directory[$"{id}.conf"];
            File.WriteAllText(file, $"{Settings(id)}\n{more}");
            return file;
        };
        foreach (var id in cluster.Ids)
        {
            await RestartNodeAsync(cluster, id);
            foreach (var each in writers)
                await each.MoreAsync(100);
        }
    }

    private string Settings(string name) => $"""
        akka.remote.dot-netty.tcp.enable-ssl = on
        akka.remote.dot-netty.tcp.ssl.certificate.path = "{HoconPath.Of(directory[$"{name}.pem"])}"
        paxos.tls.authority = "{HoconPath.Of(directory["authority.pem"])}"
        """;

    /// <summary>Writes registers without a pause, like an app that is not a member.</summary>
    private sealed class Writers : IAsyncDisposable
    {
        private const int Count = 4;

        private readonly CancellationTokenSource stop = new();
        private readonly ClientSystem client;
        private readonly Task[] writing;
        private int written;

        public Writers(ProcessCluster cluster, string tls)
        {
            client = new ClientSystem(cluster.Ids.Select(cluster.Remoting), tls);
            var keys = tls.Length > 0 ? "secured" : "plain";
            writing = [.. Enumerable.Range(0, Count).Select(number => Task.Run(() => WriteAsync($"{keys}/{number}")))];
        }

        public ConcurrentQueue<string> Failures { get; } = new();

        public Task MoreAsync(int count)
        {
            var goal = Volatile.Read(ref written) + count;
            return Eventually.HoldsAsync(
                () => Task.FromResult(Volatile.Read(ref written) >= goal),
                () => $"no {count} more writes succeeded: {written} of {goal}\n{string.Join('\n', Failures)}");
        }

        public async ValueTask DisposeAsync()
        {
            if (stop.IsCancellationRequested)
                return;
            await stop.CancelAsync();
            await Task.WhenAll(writing);
            await client.DisposeAsync();
        }

        private async Task WriteAsync(string key)
        {
            for (var i = 0; !stop.IsCancellationRequested; i++)
            {
                try
                {
                    // With an idempotency key, the client repeats the write at another member when its member ends.
                    await client.Paxos.Registers.WriteAsync(key, new byte[100], idempotencyKey: $"{key}/{i}");
                    Interlocked.Increment(ref written);
                }
                catch (Exception e)
                {
                    Failures.Enqueue($"{key}: {e.Message}");
                }
            }
        }
    }
}
