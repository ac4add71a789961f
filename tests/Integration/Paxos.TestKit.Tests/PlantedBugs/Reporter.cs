using Microsoft.Extensions.Hosting;
using Paxos.Actors;
using Paxos.Coordination;

namespace Paxos.TestKit.Tests.PlantedBugs;

/// <summary>Stands in for the shop's database.</summary>
public sealed class Archive
{
    private ulong highest;

    /// <summary>The reports that have replaced those of a later holder.</summary>
    public List<string> Stale { get; } = [];

    public void Write(string author, ulong token, bool isFenced)
    {
        if (token < highest && !isFenced)
            Stale.Add($"{author} has written with the token {token} after the token {highest}.");
        highest = Math.Max(highest, token);
    }
}

/// <summary>The copy of the shop that holds the lock writes a report once a second.</summary>
public sealed class Reporter(IPaxos paxos, ShopOptions options, Archive archive) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            await using var held = await paxos.Lock("reports").AcquireAsync(stoppingToken);
            while (held.IsHeld)
            {
                await Task.Delay(50, stoppingToken);
                archive.Write(options.Node, held.Token, isFenced: options.Bug != Bug.NoFencingToken);
                await Task.Delay(1000, stoppingToken);
            }
        }
    }
}
