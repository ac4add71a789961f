using Akka.Hosting;
using Microsoft.Extensions.Hosting;

namespace Paxos.Hosting.Tests;

/// <summary>The hosts of one spec. They stop together.</summary>
internal sealed class Apps : IAsyncDisposable
{
    private readonly List<IHost> hosts = [];

    public TemporaryDirectory Directory { get; } = new();

    public async Task<IServiceProvider> StartAsync(Action<AkkaConfigurationBuilder> akka)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddPaxos().AddAkka("orders", akka);
        var host = builder.Build();
        hosts.Add(host);
        await host.StartAsync(TestContext.Current.CancellationToken);
        return host.Services;
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(hosts.Select(host => host.StopAsync(CancellationToken.None)));
        hosts.ForEach(host => host.Dispose());
        Directory.Dispose();
    }
}
