using System.Net;

namespace Paxos.Node.Tests.Processes;

[Collection(OneClusterAtATime.Name)]
[Trait("Tier", "ci")]
public sealed class CopiesTests
{
    [Fact]
    public async Task Copies_with_other_addresses_form_a_cluster_of_their_own()
    {
        await using var real = new ProcessCluster();
        await using var copies = new ProcessCluster();
        await real.InitializeAsync();
        await DecideAsync(real, "a", "before", "real");
        await real.KillAsync(real.Ids);
        foreach (var file in real.Ids.SelectMany(id => Directory.GetFiles(real.DataOf(id), "*", SearchOption.AllDirectories)))
        {
            var copy = Path.Combine(copies.DataOf("a"), Path.GetRelativePath(real.DataOf("a"), file));
            Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(copy))!);
            File.Copy(file, copy);
        }
        real.Start(real.Ids);
        await real.ReadyAsync(real.Ids);

        // Alone, the copy never stops trying the stored addresses.
        copies.Start("a");
        await real["b"].WaitForLineAsync($"{copies.Remoting("a")} is ignored, because it has a copy of the data of node a");
        copies.Start("b", "c");
        await copies.ReadyAsync(copies.Ids);
        await DecideAsync(copies, "a", "after", "rehearsal");
        await DecideAsync(real, "a", "after", "real");
        await real.ReadyAsync(real.Ids);
        Assert.Equal((HttpStatusCode.OK, "real"), await ProcessCluster.AnsweredAsync(() => copies.ReadAsync("b", "before")));
    }

    private static async Task DecideAsync(ProcessCluster cluster, string id, string name, string value) =>
        Assert.Equal((HttpStatusCode.OK, value), await ProcessCluster.AnsweredAsync(() => cluster.DecideAsync(id, name, value)));
}
