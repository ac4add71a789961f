using System.Globalization;
using Xunit.Abstractions;

namespace Paxos.ZooKeeper.Tests.Simulation;

/// <summary>
/// Runs the production server with random faults, while clients check every frame. <c>PAXOS_ZOOKEEPER_SEEDS=first..last</c> selects other
/// seeds.
/// </summary>
public sealed class ZooKeeperStormTests(ITestOutputHelper output)
{
    private static readonly string? Chosen = Environment.GetEnvironmentVariable("PAXOS_ZOOKEEPER_SEEDS");

    private static readonly (int First, int Last) Seeds = Chosen?.Split("..") is [var first, var last]
        ? (int.Parse(first, CultureInfo.InvariantCulture), int.Parse(last, CultureInfo.InvariantCulture))
        : (1, 12);

    private const int TraceLines = 200;

    [Fact]
    [Trait("Tier", "ci")]
    public void Clients_see_the_promised_order_in_every_storm_and_everything_rare_has_happened()
    {
        var sometimes = StormMarks.All.ToDictionary(what => what, _ => 0);
        var steps = 0L;
        for (var seed = Seeds.First; seed <= Seeds.Last; seed++)
        {
            var result = ZooKeeperStorm.Run(seed);
            if (result.Broken is not null)
            {
                output.WriteLine(string.Join('\n', ZooKeeperStorm.Run(seed, isTraced: true).Trace.TakeLast(TraceLines)));
                Assert.Fail(result.ToString());
            }
            steps += result.Steps;
            foreach (var what in StormMarks.All)
                sometimes[what] += result.Sometimes.GetValueOrDefault(what);
        }
        output.WriteLine($"{steps} steps");
        foreach (var (what, count) in sometimes)
            output.WriteLine($"{count,8} {what}");
        Assert.DoesNotContain(sometimes, mark => mark.Value == 0);
    }

    [Fact]
    [Trait("Tier", "ci")]
    public void The_same_seed_is_the_same_storm()
    {
        var (one, other) = (ZooKeeperStorm.Run(3, isTraced: true), ZooKeeperStorm.Run(3, isTraced: true));
        Assert.Equal(one.Trace, other.Trace);
        Assert.Equal(one.Steps, other.Steps);
    }
}
