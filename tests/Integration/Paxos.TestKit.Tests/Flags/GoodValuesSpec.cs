using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Paxos.Hosting;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Hosting;

namespace Paxos.TestKit.Tests.Flags;

[Trait("Tier", "ci")]
public sealed class GoodValuesSpec
{
    // Each array is written in one transaction, with one number.
    private static readonly string[][] Transactions = [["one"], ["two"], ["left", "right"]];
    private static readonly string[] Mistakes = ["", "null", "7", """{ "Left": "x" }""", """{ "Left": 7""", "[7]", """{ "Left": [7] }"""];
    private static readonly string[] Copies = ["a", "client"];

    [Fact]
    public async Task A_copy_waits_or_has_a_good_value_of_each_register_through_mistakes_and_restarts()
    {
        var (seed, waits, keeps) = (0, 0, 0);
        await VirtualTime.RunAsync(seeds: 8, async () =>
        {
            var random = new Random(seed++);
            await using var cluster = await HostedCluster.StartAsync(nodes: 1, Configure);
            await cluster.StartAppAsync("client", Configure);
            var good = Array.ConvertAll(Transactions, _ => 0);
            var isBad = Array.ConvertAll(Transactions, _ => false);
            var known = Copies.ToDictionary(copy => copy, _ => Array.ConvertAll(Transactions, _ => true));
            for (var number = 1; number <= 60; number++)
            {
                var isFirst = number <= Transactions.Length;
                var index = isFirst ? number - 1 : random.Next(Transactions.Length);
                await WriteAsync(index, number, isMistake: !isFirst && random.Next(3) == 0);
                if (isFirst)
                    continue;
                if (random.Next(5) == 0)
                    await RestartAsync(Copies[random.Next(Copies.Length)]);
                await VirtualTime.DelayAsync(TimeSpan.FromSeconds(10));
                foreach (var copy in Copies)
                    await AssertCopyAsync(copy);
            }

            async Task WriteAsync(int index, int number, bool isMistake)
            {
                var writes = Array.ConvertAll(Transactions[index], name => (name, Value: $$"""{ "Left": {{number}} }"""));
                if (isMistake)
                    writes[random.Next(writes.Length)].Value = Mistakes[random.Next(Mistakes.Length)];
                await FlagApp.SetAllAsync(cluster["a"].Registers, writes);
                (isBad[index], good[index]) = (isMistake, isMistake ? good[index] : number);
                foreach (var copy in Copies)
                    known[copy][index] |= !isMistake;
            }

            async Task RestartAsync(string copy)
            {
                await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
                await cluster.CrashAsync(copy);
                await cluster.DeployAsync(copy, Configure);
                known[copy] = Array.ConvertAll(isBad, bad => !bad);
            }

            async Task AssertCopyAsync(string copy)
            {
                var status = (await FlagApp.HealthAsync(cluster, copy)).Status;
                if (known[copy].Contains(false))
                {
                    Assert.Equal(HealthStatus.Unhealthy, status);
                    waits++;
                    return;
                }
                Assert.Equal(isBad.Contains(true) ? HealthStatus.Degraded : HealthStatus.Healthy, status);
                keeps += status == HealthStatus.Degraded ? 1 : 0;
                var options = cluster.ServicesOf(copy).GetRequiredService<IOptionsMonitor<Dictionary<string, Pair>>>().CurrentValue;
                Assert.All(Transactions, (names, index) => Assert.All(names, name => Assert.Equal(good[index], options[name].Left)));
            }
        });
        Assert.True(waits > 0 && keeps > 0, $"{waits} waits and {keeps} kept values");
    }

    private static void Configure(IHostApplicationBuilder app)
    {
        FlagApp.AddPaxos(app.AddPaxosConfiguration("app/", "App"));
        app.Services.Configure<Dictionary<string, Pair>>(app.Configuration.GetSection("App")).AddHealthChecks();
    }
}
