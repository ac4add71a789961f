using Paxos.TestKit.Clusters;

namespace Paxos.TestKit.Tests.Clusters;

public sealed class ReportedStatusTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_report_has_the_status_of_Paxos_only_if_the_app_has_called_it(bool calls)
    {
        var failed = await Assert.ThrowsAsync<SpecFailedException>(() =>
            VirtualTime.RunAsync(new VirtualTimeOptions { RepeatsFailedSeed = false }, async () =>
            {
                await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
                if (calls)
                    await cluster["a"].Register<int>("n").WriteAsync(1);
                throw new InvalidOperationException("It is wrong.");
            }));

        Assert.Equal(calls, failed.Message.Contains("default led by a", StringComparison.Ordinal));
        Assert.Equal(!calls, failed.Message.Contains("\na: up\n", StringComparison.Ordinal));
    }
}
