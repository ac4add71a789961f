using System.Text.RegularExpressions;

namespace Paxos.Node.Tests.Processes;

/// <summary>Only a second process shows if the hash codes of strings, or the memory of the machine, reach a simulation.</summary>
[Collection(OneClusterAtATime.Name)]
[Trait("Tier", "ci")]
public sealed class EqualTracesTests
{
    [Fact]
    public async Task Two_processes_take_the_same_course_with_the_same_seeds()
    {
        var digests = await Task.WhenAll(DigestAsync(), DigestAsync("DOTNET_GCHeapHardLimit=0x40000000"));

        Assert.NotEmpty(digests[0]);
        Assert.Equal(digests[0], digests[1]);
    }

    private static async Task<string> DigestAsync(params string[] environment)
    {
        await using var torture = new NodeProcess(
            NodeProcess.Verification, ["torture", "--whole-nodes", "--seed", "2", "--runs", "3", "--cores", "1"], environment: environment)
        {
            // The default is for a node that stops. This process computes for most of a minute.
            ExitTimeout = TimeSpan.FromMinutes(10),
        };
        await torture.ExitAsync();
        Assert.Contains("the invariants held", torture.Printed, StringComparison.Ordinal);
        // A restore runs a node with settings of its own.
        Assert.Matches(@"[1-9]  a cluster was restored from a backup", torture.Printed);
        return Regex.Match(torture.Printed, "Digest of the traces: ([0-9a-f]+)").Groups[1].Value;
    }
}
