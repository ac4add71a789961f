// One node of a map that DotNext.Net.Cluster replicates. dotnext.sh builds it.
// usage: --data DIRECTORY --self ADDRESS --members ADDRESS,ADDRESS,ADDRESS --urls URL
using System.Buffers;
using System.Diagnostics;
using System.Net;
using DotNext.IO;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;

var builder = WebApplication.CreateBuilder(args);
var data = builder.Configuration["data"]!;
var settings = new RaftCluster.TcpConfiguration(IPEndPoint.Parse(builder.Configuration["self"]!))
{
    ColdStart = false,
    ConfigurationStorage = null,
    // With the default of 150 to 300 ms, the leader changes when the other systems of a comparison keep the cores busy.
    LowerElectionTimeout = 1000,
    UpperElectionTimeout = 2000,
    RequestTimeout = TimeSpan.FromSeconds(1),
    TransmissionBlockSize = 65_535,
};
var members = ((InMemoryClusterConfigurationStorage<EndPoint>)settings.ConfigurationStorage).CreateInitialConfigurationBuilder();
members.UnionWith(builder.Configuration["members"]!.Split(',').Select(IPEndPoint.Parse));
members.Build();

await using var map = new Map(new DirectoryInfo(Path.Combine(data, "snapshots")));
await map.RestoreAsync(CancellationToken.None);
// FlushOnCommit is the most durable setting. Without it, the log is synced in the background, after the caller has its answer.
await using var log = new WriteAheadLog(new() { Location = Path.Combine(data, "log"), FlushOnCommit = true }, map);
await using var cluster = new RaftCluster(settings) { AuditTrail = log };
await cluster.StartAsync(CancellationToken.None);

var app = builder.Build();
app.MapGet("/leads", () => cluster.LeadershipToken.IsCancellationRequested ? Results.Conflict() : Results.Ok());
app.MapPost("/load/{op}/{callers}/{total}", MeasureAsync);
await app.RunAsync();

// Returns the latency of each operation in milliseconds, as Load.cs does for our app.
async Task<float[]> MeasureAsync(string op, int callers, int total)
{
    var (latencies, next) = (new float[total], -1);
    await Task.WhenAll(Enumerable.Range(0, callers).Select(async _ =>
    {
        while (Interlocked.Increment(ref next) is var n && n < total)
        {
            var since = Stopwatch.GetTimestamp();
            if (op == "write")
                await cluster.ReplicateAsync(Map.Write(n));
            else
                await cluster.ApplyReadBarrierAsync(ReadBarrierType.Strong);
            latencies[n] = (float)Stopwatch.GetElapsedTime(since).TotalMilliseconds;
        }
    }));
    return latencies;
}

/// <summary>A thousand values of 256 bytes.</summary>
internal sealed class Map(DirectoryInfo snapshots) : SimpleStateMachine(snapshots)
{
    private const int Keys = 1000;
    private const int ValueBytes = 256;
    private const int SnapshotEvery = 100_000;

    private readonly byte[] values = new byte[Keys * ValueBytes];

    public static ReadOnlyMemory<byte> Write(int n)
    {
        var command = new byte[sizeof(int) + ValueBytes];
        BitConverter.TryWriteBytes(command, n % Keys);
        return command;
    }

    protected override ValueTask<bool> ApplyAsync(LogEntry entry, CancellationToken token)
    {
        if (entry.TryGetPayload(out var payload) && payload.Length > 0)
        {
            var command = payload.ToArray();
            command.AsSpan(sizeof(int)).CopyTo(values.AsSpan(BitConverter.ToInt32(command) * ValueBytes));
        }
        return new(entry.Index % SnapshotEvery == 0);
    }

    protected override ValueTask PersistAsync(IAsyncBinaryWriter writer, CancellationToken token) => writer.Invoke(values, token);

    protected override async ValueTask RestoreAsync(FileInfo snapshotFile, CancellationToken token) =>
        (await File.ReadAllBytesAsync(snapshotFile.FullName, token)).CopyTo(values, 0);
}
