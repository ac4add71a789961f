using Paxos.TestKit.Clusters;
using Xunit.Abstractions;

namespace Paxos.TestKit.Tests.PlantedBugs;

/// <summary>Paxos.TestKit.Tests/README.md has the rates that these tests print.</summary>
public sealed class PlantedBugTests(ITestOutputHelper output)
{
    private const int Seeds = 40;

    [Theory]
    [Trait("Tier", "nightly")]
    [InlineData(Bug.ReadThenWrite, false, "visits were counted")]
    [InlineData(Bug.RetryWithoutKey, false, "is in stock twice")]
    [InlineData(Bug.UnknownTakenForRefusal, false, "was refused, but is booked")]
    [InlineData(Bug.TwoWritesWithoutTransaction, false, "has no invoice")]
    [InlineData(Bug.LocalRead, false, "was accepted after it was revoked")]
    [InlineData(Bug.StateOnlyInMemory, false, "was issued twice")]
    [InlineData(Bug.NoFencingToken, false, "has written with the token")]
    [InlineData(Bug.RetryWithoutKey, true, "is in stock twice")]
    [InlineData(Bug.NoFencingToken, true, "has written with the token")]
    public async Task At_least_one_seed_of_ten_finds_the_bug(Bug bug, bool isOnClients, string symptom)
    {
        var found = 0;
        for (var seed = 1; seed <= Seeds; seed++)
        {
            var options = new VirtualTimeOptions { FirstSeed = seed, RepeatsFailedSeed = false, Output = _ => { } };
            if (await Record.ExceptionAsync(() => VirtualTime.RunAsync(options, new ShopRun(bug, isOnClients).RunAsync)) is { } failure)
            {
                Assert.Contains(symptom, failure.Message.Split('\n')[0], StringComparison.Ordinal);
                found++;
            }
        }

        output.WriteLine($"{bug}{(isOnClients ? " on clients" : "")}: {found} of {Seeds} seeds");
        Assert.InRange(found, Seeds / 10, Seeds);
    }

    [Theory]
    [Trait("Tier", "nightly")]
    [InlineData(false)]
    [InlineData(true)]
    public Task The_correct_shop_never_fails(bool isOnClients) => VirtualTime.RunAsync(Seeds, () =>
    {
        VirtualTime.Require(Enum.GetValues<CoveredEvent>());
        return new ShopRun(Bug.None, isOnClients).RunAsync();
    });
}
