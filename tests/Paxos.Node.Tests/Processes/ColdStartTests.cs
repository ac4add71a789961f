namespace Paxos.Node.Tests.Processes;

/// <summary>Checks the causes of a slow start. tests/bench/cold-start.sh measures the time.</summary>
public sealed class ColdStartTests
{
    [Fact]
    public async Task A_node_gets_ready_without_the_libraries_that_made_its_start_slow()
    {
        var directory = Directory.CreateTempSubdirectory();
        var ports = FreePorts.Take(2);
        await using var node = new NodeProcess(
            "node", "--id", "a", "--data", directory.FullName, "--members", $"a=127.0.0.1:{ports[0]}", "--bootstrap", "--http", $"127.0.0.1:{ports[1]}");
        await node.WaitForLineAsync("ready:");

        var loaded = (await File.ReadAllLinesAsync($"/proc/{node.Id}/maps")).Select(Path.GetFileName).ToList();
        Assert.Contains("Akka.Persistence.dll", loaded);
        Assert.Empty(loaded.Intersect(["linq2db.dll", "Akka.Streams.dll", "OpenTelemetry.dll"]));
        await node.KillAsync();
        directory.Delete(recursive: true);
    }
}
