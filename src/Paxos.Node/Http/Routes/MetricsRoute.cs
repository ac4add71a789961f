using OpenTelemetry;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using Paxos.Actors;

namespace Paxos.Node.Http;

/// <summary>
/// <c>GET /metrics</c>, for Prometheus. OpenTelemetry is loaded with the first request, because it would slow down the start of a node.
/// </summary>
internal sealed class MetricsRoute : IDisposable
{
    public const string Path = "/metrics";

    // Reports memory, garbage collection and the thread pool.
    private const string RuntimeMeter = "System.Runtime";

    private readonly Lazy<(MeterProvider Metrics, RequestDelegate Scrape)> loaded;

    /// <param name="node">The id of this node.</param>
    public MetricsRoute(string node) => loaded = new(() => Load(node));

    public void Map(IEndpointRouteBuilder app) => AspNetCore.Http.Resource.Map(app, Path, Rule.User).GetAndHead(ScrapeAsync);

    public void Dispose()
    {
        if (loaded.IsValueCreated)
            loaded.Value.Metrics.Dispose();
    }

    private async Task<Problem?> ScrapeAsync(HttpContext context)
    {
        await loaded.Value.Scrape(context);
        return null;
    }

    private static (MeterProvider Metrics, RequestDelegate Scrape) Load(string node)
    {
        var metrics = Sdk.CreateMeterProviderBuilder()
            .ConfigureResource(resource => resource.AddService("paxos", serviceInstanceId: node))
            .AddMeter(PaxosExtension.MeterName, RuntimeMeter)
            .AddPrometheusExporter()
            .Build();
        var app = new ApplicationBuilder(new ServiceCollection().AddOptions().BuildServiceProvider());
        app.UseOpenTelemetryPrometheusScrapingEndpoint(metrics, _ => true, path: null, configureBranchedPipeline: null, optionsName: null);
        return (metrics, app.Build());
    }
}
