namespace Paxos.TestKit.Tests.Clusters;

public sealed class RuntimeTests
{
    // Otherwise .ci/dotnet-11 could pass on .NET 10.
    [Fact]
    public void The_tests_run_on_the_runtime_that_the_script_has_chosen()
    {
        var running = $"{Environment.Version.Major}";
        Assert.Equal(Environment.GetEnvironmentVariable("PAXOS_EXPECTED_RUNTIME") ?? running, running);
    }
}
