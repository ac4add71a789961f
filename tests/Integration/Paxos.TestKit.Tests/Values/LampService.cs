using Microsoft.Extensions.Hosting;
using Paxos.Actors;

namespace Paxos.TestKit.Tests.Values;

internal sealed class LampService(IPaxos paxos) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await foreach (var change in paxos.Register<string>("lamp").WatchAsync(ct: stoppingToken))
            Console.WriteLine(change.Value is { } lamp ? $"{lamp.Value} since version {lamp.Version}" : "absent");
    }
}
