using Microsoft.Extensions.DependencyInjection;
using Paxos.Actors;
using Paxos.Actors.Registers;
using Paxos.Samples.Orders;
using Paxos.TestKit;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Hosting;

namespace Paxos.Samples.Tests.Orders;

public sealed class TruckSpec
{
    private const int Seeds = 30;

    [Fact]
    public Task After_an_orderly_stop_another_copy_sends_the_trucks_at_once() => VirtualTime.RunAsync(seeds: 3, async () =>
    {
        await using var cluster = await HostedCluster.StartAsync(nodes: 3, app => app.Services.AddOrders(app.Configuration));
        await cluster.UntilAsync(async () => await SenderAsync() is not null, "a truck has left");
        var first = (await SenderAsync())!;
        await cluster.StopAsync(first);
        await cluster.UntilAsync(async () => await SenderAsync() != first, "another copy sends", within: TimeSpan.FromSeconds(1));

        async Task<string?> SenderAsync() => (await cluster[cluster.Up[0]].Register<Truck>(Truck.Key).ReadAsync())?.Value.SentBy;
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task The_number_of_the_last_truck_never_falls() => VirtualTime.RunAsync(Seeds, () => ExploreAsync(isFenced: true));

    // No test in real time finds this bug, because it needs a pause of 15 s between a read and a write.
    [Fact]
    [Trait("Tier", "ci")]
    public async Task Without_the_fencing_token_and_the_version_it_falls()
    {
        var failed = await Assert.ThrowsAsync<SpecFailedException>(() => VirtualTime.RunAsync(Seeds, () => ExploreAsync(isFenced: false)));
        Assert.Matches("(?s)The number has fallen.*PAXOS_SEED=.*Pause of", failed.Message);
    }

    private static async Task ExploreAsync(bool isFenced)
    {
        SortedList<ulong, long> numbers = [];
        await using var cluster = await HostedCluster.StartAsync(nodes: 3, app => app.Services
            .AddOrders(app.Configuration)
            .AddSingleton<IWarehouse, SlowWarehouse>()
            .AddSingleton<IRegister<Truck>>(services =>
                new WatchedRegister(services.GetRequiredService<IPaxos>().Register<Truck>(Truck.Key), isFenced, numbers)));

        await cluster.ExploreAsync(FaultKinds.Pause, TimeSpan.FromSeconds(40));

        var count = numbers.Count;
        await cluster.UntilAsync(() => numbers.Count > count, "the trucks go on");
        Assert.True(numbers.Values.SequenceEqual(numbers.Values.Order()), $"The number has fallen: {string.Join(' ', numbers.Values)}");
    }

    // Like a call over the network, it ends although its caller has been canceled meanwhile.
    private sealed class SlowWarehouse : IWarehouse
    {
        public Task SendTruckAsync(long number, CancellationToken ct) => Task.Delay(TimeSpan.FromSeconds(1), CancellationToken.None);
    }

    /// <summary>Records the number of each version. If it is not fenced, it plants the bug.</summary>
    private sealed class WatchedRegister(IRegister<Truck> real, bool isFenced, SortedList<ulong, long> numbers) : IRegister<Truck>
    {
        public string Key => real.Key;

        public async Task<Versioned<Truck>?> PutAsync(Truck value, RegisterOptions options, CancellationToken ct)
        {
            var written = await real.PutAsync(value, isFenced ? options : default, ct);
            if (written is not null)
                numbers.Add(written.Version, value.Number);
            return written;
        }

        public Task<Versioned<Truck>?> ReadAsync(CancellationToken ct) => real.ReadAsync(ct);

        public Task<Versioned<Truck>> WriteAsync(Truck value, CancellationToken ct) => throw new NotSupportedException();

        public Task<Versioned<Truck>?> TryReplaceAsync(ulong version, Truck value, CancellationToken ct) =>
            throw new NotSupportedException();

        public Task<bool> DeleteAsync(ulong? version, CancellationToken ct) => throw new NotSupportedException();

        public Task<bool> RemoveAsync(RegisterOptions options, CancellationToken ct) => throw new NotSupportedException();

        public IAsyncEnumerable<Change<Truck>> WatchAsync(WatchPosition? after, WatchOptions options, CancellationToken ct) =>
            throw new NotSupportedException();
    }
}
