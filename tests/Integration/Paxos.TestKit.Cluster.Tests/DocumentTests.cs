namespace Paxos.TestKit.AkkaCluster.Tests;

public sealed class DocumentTests
{
    [Fact]
    public void The_guide_shows_the_spec_as_it_stands() => Assert.Contains(
        Read("tests/Integration/Paxos.TestKit.Cluster.Tests/SingletonSpec.cs"),
        Read("docs/guide/test-akka-cluster.md"),
        StringComparison.Ordinal);

    private static string Read(string path) => File.ReadAllText(Path.Combine(Repository.Root, path));
}
