namespace Paxos.Node.Tests.Processes;

/// <summary>
/// The collection of all tests that start nodes as processes. They run one after the other, because several clusters on two cores miss
/// their heartbeats.
/// </summary>
[TakesLong]
public sealed class OneClusterAtATime
{
    // LongestFirst finds this class by the name of the collection.
    public const string Name = "Paxos.Node.Tests.Processes.OneClusterAtATime";

    [Fact]
    public void Every_test_with_processes_is_in_this_collection() => Assert.All(
        typeof(OneClusterAtATime).Assembly.GetTypes().Where(type => type.Namespace == typeof(OneClusterAtATime).Namespace && type.Name.EndsWith("Tests", StringComparison.Ordinal)),
        type => Assert.Contains(type.CustomAttributes, attribute => attribute.ConstructorArguments is [{ Value: Name }]));
}
