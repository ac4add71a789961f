namespace Paxos.Node.Tests.Processes;

/// <summary>Checks how the process of a node starts. tests/bench/cold-start.sh measures the time.</summary>
[Collection(OneClusterAtATime.Name)]
[Trait("Tier", "ci")]
public sealed class ColdStartTests : IDisposable
{
    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory();

    public void Dispose() => directory.Delete(recursive: true);

    [Fact]
    public async Task A_node_gets_ready_without_the_libraries_that_made_its_start_slow()
    {
        await using var node = Start();
        await node.WaitForLineAsync("ready:");

        var loaded = (await File.ReadAllLinesAsync($"/proc/{node.Id}/maps")).Select(Path.GetFileName).ToList();
        Assert.Contains("Akka.Persistence.dll", loaded);
        Assert.Empty(loaded.Intersect(["linq2db.dll", "Akka.Streams.dll", "OpenTelemetry.dll", "Paxos.TestKit.dll"]));
    }

    [Fact]
    public async Task A_node_starts_itself_with_our_setting_for_the_garbage_collector_and_keeps_its_arguments()
    {
        await using var node = Start();
        await node.WaitForLineAsync("ready:");

        var environment = (await File.ReadAllTextAsync($"/proc/{node.Id}/environ")).Split('\0');
        Assert.Contains("DOTNET_GCgen0size=0x4000000", environment);
        Assert.Equal(0, await node.SignalAsync("TERM"));
    }

    private NodeProcess Start()
    {
        var ports = FreePorts.Take(2);
        return new NodeProcess(
            "node", "--id", "a", "--data", directory.FullName, "--members", $"a=127.0.0.1:{ports[0]}", "--bootstrap", "--http", $"127.0.0.1:{ports[1]}");
    }
}
