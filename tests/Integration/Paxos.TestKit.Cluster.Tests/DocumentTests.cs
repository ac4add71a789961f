namespace Paxos.TestKit.AkkaCluster.Tests;

public sealed class DocumentTests
{
    [Theory]
    [InlineData(nameof(CartSpec))]
    [InlineData(nameof(SingletonSpec))]
    public void The_guide_shows_the_spec_as_it_stands(string spec) => Assert.Contains(
        Read($"tests/Integration/Paxos.TestKit.Cluster.Tests/{spec}.cs"),
        Read("docs/guide/test-akka-cluster.md"),
        StringComparison.Ordinal);

    private static string Read(string path) => File.ReadAllText(Path.Combine(Repository.Root, path));
}
