using System.Text.Json;
using Paxos.Actors;
using Paxos.Actors.Platforms;
using Paxos.Protocol;

namespace Paxos.Node.Tests;

public sealed class DoctorTests : IDisposable
{
    private readonly TemporaryDirectory parent = new();

    private string Data => parent["data"];

    public void Dispose() => parent.Dispose();

    [Fact]
    public async Task The_doctor_says_whose_a_directory_is_and_what_is_damaged()
    {
        await NewCluster.FormAsync(Platform.Real, Data, new ClusterStart("shop", new NodeId("a"), "raft", RegisterGroups: 1, new RestoreOptions().After(default, TimeProvider.System), Old: null), [("shape", "square")], CancellationToken.None);

        var healthy = await CommandLineRun.Of("doctor", Data);
        Assert.True(healthy.ExitCode == 0, healthy.Output + healthy.Error);
        Assert.Contains("belongs to node a of cluster shop", healthy.Output);
        Assert.Contains("Decisions    1", healthy.Output);
        Assert.Contains("nothing is damaged", healthy.Output);

        await File.WriteAllTextAsync(Path.Combine(Data, "identity"), "");
        var damaged = await CommandLineRun.Of("doctor", Data, "--json");
        Assert.Equal(1, damaged.ExitCode);
        var report = JsonDocument.Parse(damaged.Output).RootElement;
        Assert.Equal("shop", report.GetProperty("cluster").GetString());
        Assert.Equal("raft", report.GetProperty("groups")[0].GetProperty("protocol").GetString());
        Assert.Contains("identity is missing or damaged", report.GetProperty("problems")[0].GetProperty("problem").GetString());
    }

    [Fact]
    public async Task What_is_no_data_directory_is_refused()
    {
        Assert.Equal(2, (await CommandLineRun.Of("doctor", Data)).ExitCode);
        Directory.CreateDirectory(Data);
        foreach (var command in (string[][])[["doctor", Data], ["recover", Data, "--data", parent["new"]]])
        {
            var run = await CommandLineRun.Of(command);
            Assert.Equal(1, run.ExitCode);
            Assert.Contains("is not the data directory of a node", run.Error);
        }
        Assert.Empty(Directory.EnumerateFileSystemEntries(Data));
        Assert.Single(new DirectoryInfo(parent.Path).EnumerateFileSystemInfos());
    }
}
