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
    public void Each_recipe_of_the_guide_is_the_tested_one(string file)
    {
        var body = Read($"src/Samples/Cluster/{file}").Split('\n')
            .Where(line => line is "" || line.StartsWith("        ", StringComparison.Ordinal))
            .Select(line => line is "" ? line : line[8..]);

        Assert.Contains(string.Join('\n', body).Trim('\n'), Read("docs/guide/akka-cluster.md"), StringComparison.Ordinal);
    }

    private static string Read(string path) => File.ReadAllText(Path.Combine(Repository.Root, path));
}
