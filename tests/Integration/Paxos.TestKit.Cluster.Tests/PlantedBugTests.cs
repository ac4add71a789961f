using Paxos.TestKit.Clusters;
using Xunit.Abstractions;

namespace Paxos.TestKit.AkkaCluster.Tests;

/// <summary>The README of Paxos.TestKit.Tests has the rates that these tests print.</summary>
public sealed class PlantedBugTests(ITestOutputHelper output)
{
    private const int Seeds = 40;

    [Theory]
    [Trait("Tier", "nightly")]
    [InlineData(WarehouseBug.ReplyBeforePersist, "was confirmed, but is lost", Seeds / 2)]
    [InlineData(WarehouseBug.RetryAppliedTwice, "is in stock twice", Seeds / 4)]
    [InlineData(WarehouseBug.OffsetStoredTooEarly, "missing from the report", Seeds / 4)]
    public async Task Many_seeds_find_the_bug(WarehouseBug bug, string symptom, int atLeast)
    {
        var found = 0;
        for (var seed = 1; seed <= Seeds; seed++)
        {
            var options = new VirtualTimeOptions { FirstSeed = seed, RepeatsFailedSeed = false, Output = _ => { } };
            if (await Record.ExceptionAsync(() => VirtualTime.RunAsync(options, () => new Warehouse(bug).ExploreAsync())) is { } failure)
            {
                Assert.True(failure.Message.Split('\n')[0].Contains(symptom, StringComparison.Ordinal), failure.Message);
                found++;
            }
        }

        output.WriteLine($"{bug}: {found} of {Seeds} seeds");
        Assert.InRange(found, atLeast, Seeds);
    }

    [Fact]
    [Trait("Tier", "nightly")]
    public Task The_correct_warehouse_never_fails() => VirtualTime.RunAsync(Seeds, () => new Warehouse().ExploreAsync());

    [Theory]
    [Trait("Tier", "nightly")]
    [InlineData(WarehouseBug.ReplyBeforePersist, AppFaults.StoreOutage, @"persists Stocked .* → not stored")]
    [InlineData(WarehouseBug.RetryAppliedTwice, AppFaults.BrokenConnection, @"✗.* Stock(ed)? \{")]
    public async Task One_fault_of_the_app_suffices_and_the_chart_shows_it(WarehouseBug bug, AppFaults kind, string line)
    {
        var failure = await Assert.ThrowsAsync<SpecFailedException>(
            () => VirtualTime.RunAsync(seeds: 10, () => new Warehouse(bug).ExploreAsync(FaultKinds.None, kind, seconds: 15)));

        output.WriteLine(failure.Message);
        Assert.Matches($@"The same failure needs 1 of(.|\n)* dotnet test -e PAXOS_SEED=\d+ -e PAXOS_FAULTS={kind}:", failure.Message);
        Assert.Matches(line, failure.Message);
    }
}
