namespace Paxos.Node.Tests.Http;

public sealed class NoLocksTests : RegisterServer
{
    // The stand-in has no group for leases, like a node with paxos.leases = off.
    [Fact]
    public async Task A_cluster_without_leases_is_named_as_the_reason()
    {
        var run = await CommandLineRun.Of("lock", "reports", "--endpoints", Server.Url, "--", "true");

        Assert.Equal(2, run.ExitCode);
        Assert.Contains("this cluster has no locks. Remove the setting paxos.leases = off", run.Error);
    }
}
