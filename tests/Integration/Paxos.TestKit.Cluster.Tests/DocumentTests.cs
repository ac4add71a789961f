namespace Paxos.TestKit.AkkaCluster.Tests;

public sealed class DocumentTests
{
    [Fact]
    public void The_guide_shows_the_spec_as_it_stands() => Assert.Contains(
        Read("tests/Integration/Paxos.TestKit.Cluster.Tests/SingletonSpec.cs"),
        Read("docs/guide/test-akka-cluster.md"),
        StringComparison.Ordinal);

    [Theory]
    [InlineData("QuickTakeover.cs")]
    [InlineData("ExitOnQuarantine.cs")]
    public void Each_recipe_of_the_guide_is_the_tested_one(string file)
    {
        var body = Read($"src/Samples/Cluster/{file}").Split('\n')
            .Where(line => line.StartsWith("        ", StringComparison.Ordinal));
        var guide = Read("docs/guide/akka-cluster.md").Split('\n', StringSplitOptions.RemoveEmptyEntries);

        Assert.Contains(string.Join('\n', body.Select(line => line[8..])), string.Join('\n', guide), StringComparison.Ordinal);
    }

    private static string Read(string path) => File.ReadAllText(Path.Combine(Repository.Root, path));
}
