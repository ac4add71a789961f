namespace Paxos.TestKit.AkkaCluster.Tests;

public sealed class DocumentTests
{
    [Fact]
    public void The_guide_shows_the_spec_as_it_stands() => Assert.Contains(
        Read("tests/Integration/Paxos.TestKit.Cluster.Tests/SingletonSpec.cs"),
        Read("docs/guide/test-akka-cluster.md"),
        StringComparison.Ordinal);

    [Fact]
    public void The_recipe_for_a_quick_takeover_is_the_tested_one()
    {
        var body = Read("src/Samples/Cluster/QuickTakeover.cs").Split('\n')
            .Where(line => line.StartsWith("        ", StringComparison.Ordinal));

        Assert.Contains(string.Join('\n', body.Select(line => line[8..])), Read("docs/guide/akka-cluster.md"), StringComparison.Ordinal);
    }

    private static string Read(string path) => File.ReadAllText(Path.Combine(Repository.Root, path));
}
