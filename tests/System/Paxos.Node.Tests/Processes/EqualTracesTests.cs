using System.Text.RegularExpressions;

namespace Paxos.Node.Tests.Processes;

/// <summary>The hash codes of strings differ between processes, so only a second process shows if their order reaches a simulation.</summary>
[Collection(OneClusterAtATime.Name)]
[Trait("Tier", "ci")]
public sealed class EqualTracesTests
{
    [Fact]
    public async Task Two_processes_take_the_same_course_with_the_same_seeds()
    {
        var digests = await Task.WhenAll(DigestAsync(), DigestAsync());

        Assert.NotEmpty(digests[0]);
        Assert.Equal(digests[0], digests[1]);
    }

    private static async Task<string> DigestAsync()
    {
        await using var torture = new NodeProcess("torture", "--whole-nodes", "--seed", "3", "--runs", "2", "--cores", "1");
        await torture.ExitAsync();
        Assert.Contains("the invariants held", torture.Printed, StringComparison.Ordinal);
        return Regex.Match(torture.Printed, "Digest of the traces: ([0-9a-f]+)").Groups[1].Value;
    }
}
