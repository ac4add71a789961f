using System.Net;
using System.Text;
using Akka.Actor;
using Akka.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Paxos.Actors;
using Paxos.Actors.Registers;
using Paxos.AspNetCore;
using Paxos.Hosting;

namespace Paxos.Samples.Tests;

/// <summary>A web app with <c>AddPaxosConfiguration</c>, whose options are invalid until the registers have a price.</summary>
[Trait("Tier", "ci")]
public sealed class ConfigurationGateTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly TaskCompletionSource listening = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Fact]
    public async Task Only_operators_are_served_before_the_first_load()
    {
        await using var app = Build();
        var starting = app.StartAsync();
        using var http = await ConnectAsync(app);
        foreach (var path in (string[])["/price", "/orders/live", "/paxos/other", "/shared"])
        {
            using var refusal = await http.GetAsync(path);
            Assert.Equal((HttpStatusCode.ServiceUnavailable, 1), (refusal.StatusCode, refusal.Headers.RetryAfter?.Delta?.Seconds));
        }
        Assert.Equal("Healthy", await http.GetStringAsync("/live"));
        Assert.Equal("Healthy", await http.GetStringAsync("/filtered/live"));
        Assert.Equal("Unhealthy", await (await http.GetAsync("/ready")).Content.ReadAsStringAsync());
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("/ops/paxos/v1/status")).StatusCode);
        Assert.Equal("Healthy", await http.GetStringAsync("http://probes/shared"));
        Assert.False(starting.IsCompleted);

        await app.Services.GetRequiredService<IPaxos>().ReadyAsync();
        using var unready = await http.GetAsync("/ops/paxos/health/ready");
        Assert.Contains("The app waits", await unready.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        using var price = new StringContent("80");
        (await http.PutAsync("/ops/paxos/v1/registers/shop/price", price)).EnsureSuccessStatusCode();
        await starting.WaitAsync(Patience);
        using var answer = await http.GetAsync("/price");
        Assert.Equal(("80", "80"), (await answer.Content.ReadAsStringAsync(), answer.Headers.GetValues("X-Price").Single()));
        Assert.Equal("Healthy", await http.GetStringAsync("/ready"));
        Assert.Equal("ready\n", await http.GetStringAsync("/ops/paxos/health/ready"));
        await app.StopAsync();
    }

    [Fact]
    public async Task An_output_cache_whose_options_read_registers_skips_the_routes_of_Paxos()
    {
        await using var app = Build(
            services => services.AddOutputCache(cache => cache.AddBasePolicy(policy => policy.Cache()))
                .AddOptions<OutputCacheOptions>().BindConfiguration("Shop:Cache"),
            app => app.UseOutputCache().UseRouting().UseAuthorization());
        var starting = app.StartAsync();
        using var http = await ConnectAsync(app);
        await SetAsync(app, 1);
        await starting.WaitAsync(Patience);
        Assert.Equal("1", await http.GetStringAsync("/ops/paxos/v1/registers/shop/price"));

        await SetAsync(app, 2);

        Assert.Equal("2", await http.GetStringAsync("/ops/paxos/v1/registers/shop/price"));
        await app.StopAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_stop_during_the_wait_ends_the_app_without_an_exception(bool isAkkaFirst)
    {
        var app = Build();
        var running = app.RunAsync();
        using var http = await ConnectAsync(app);
        var system = app.Services.GetRequiredService<ActorSystem>();
        if (isAkkaFirst)
            await CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.ClrExitReason.Instance);
        else
            app.Lifetime.StopApplication();
        await running.WaitAsync(Patience);
        Assert.True(system.WhenTerminated.IsCompleted);
    }

    [Fact]
    public async Task Options_come_from_one_revision_if_a_transaction_arrives_while_they_are_bound()
    {
        Action? interrupt = null;
        await using var app = Build(services => services.Configure<Shop>(_ => Interlocked.Exchange(ref interrupt, null)?.Invoke()));
        var starting = app.StartAsync();
        await listening.Task.WaitAsync(Patience);
        await SetAsync(app, 1);
        await starting.WaitAsync(Patience);

        using var reloaded = new ManualResetEventSlim();
        app.Configuration.GetReloadToken().RegisterChangeCallback(_ => reloaded.Set(), null);
        interrupt = () => Assert.True(SetAsync(app, 2).Wait(Patience) && reloaded.Wait(Patience));
        var shop = app.Services.GetRequiredService<IOptionsFactory<Shop>>().Create(Options.DefaultName);
        Assert.Equal((1, "1", "2"), (shop.Price, shop.Label, app.Configuration["Shop:Label"]));
        await app.StopAsync();
    }

    [Fact]
    public async Task Concurrent_requests_never_see_half_a_transaction()
    {
        const int LastPrice = 50;
        await using var app = Build();
        var starting = app.StartAsync();
        using var http = await ConnectAsync(app);
        await SetAsync(app, 1);
        await starting.WaitAsync(Patience);

        string[] paths = ["/monitor", "/snapshot", "/monitor", "/snapshot"];
        var readers = Task.WhenAll(paths.Select(path => Task.Run(async () =>
        {
            HashSet<int> prices = [];
            while (!prices.Contains(LastPrice))
            {
                var shop = (await http.GetFromJsonAsync<Shop>(path))!;
                Assert.Equal($"{shop.Price}", shop.Label);
                prices.Add(shop.Price);
            }
            return prices.Count;
        })));
        for (var price = 2; price <= LastPrice; price++)
            await SetAsync(app, price);
        Assert.Contains(await readers.WaitAsync(Patience), revisions => revisions > 1);
        await app.StopAsync();
    }

    private static async Task SetAsync(WebApplication app, int price)
    {
        var (paxos, value) = (app.Services.GetRequiredService<IPaxos>(), Encoding.UTF8.GetBytes($"{price}"));
        await paxos.ReadyAsync().ConfigureAwait(false);
        RegisterStep[] steps = [RegisterStep.Put("shop/price", value), RegisterStep.Put("shop/label", value)];
        await paxos.Registers.TransactAsync(new RegisterTransaction { Then = steps }).ConfigureAwait(false);
    }

    private async Task<HttpClient> ConnectAsync(WebApplication app)
    {
        await listening.Task.WaitAsync(Patience);
        var handler = app.GetTestServer().CreateHandler(context => context.Connection.RemoteIpAddress = IPAddress.Loopback);
        return new HttpClient(handler) { BaseAddress = new Uri("http://localhost") };
    }

    private WebApplication Build(Action<IServiceCollection>? betweenReads = null, Action<WebApplication>? use = null)
    {
        var builder = WebApplication.CreateBuilder();
        builder.WebHost.UseTestServer();
        builder.Logging.ClearProviders();
        builder.AddPaxosConfiguration("shop/", "Shop");
        builder.Services.AddPaxos().AddAkka("app", akka => akka.WithPaxos(new PaxosOptions { SingleNode = true, TemporaryData = true }));
        builder.Services.AddOptions<Shop>().BindConfiguration("Shop").Validate(shop => shop.Price > 0).ValidateOnStart();
        betweenReads?.Invoke(builder.Services);
        builder.Services.Configure<Shop>(shop => shop.Label = builder.Configuration["Shop:Label"]);
        // The first validation follows the start of the server.
        builder.Services.AddOptions<ServerProbe>().Configure(_ => listening.TrySetResult()).ValidateOnStart();
        builder.Services.AddAuthorizationBuilder().AddPolicy("operators", policy => policy.RequireAssertion(_ => true));
        builder.Services.AddHealthChecks();
        var app = builder.Build();
        use?.Invoke(app);
        app.UseMiddleware<PriceHeader>();
        app.MapGet("/price", (IOptions<Shop> shop) => shop.Value.Price);
        app.MapGet("/monitor", (IOptionsMonitor<Shop> shop) => shop.CurrentValue);
        app.MapGet("/snapshot", (IOptionsSnapshot<Shop> shop) => shop.Value);
        app.MapGet("/orders/{id}", (string id) => id);
        app.MapHealthChecks("/live", new() { Predicate = check => check.Tags.Contains("liveness") }).WithDisplayName("Live");
        app.MapGroup("/filtered").AddEndpointFilter((call, next) => next(call)).MapHealthChecks("/live", new() { Predicate = _ => false });
        app.MapHealthChecks("/ready");
        app.MapHealthChecks("/shared", new() { Predicate = _ => false }).RequireHost("probes");
        app.MapGet("/shared", () => "the app's answer").RequireHost("localhost");
        app.MapGroup("/ops").MapPaxosAdmin("operators");
        app.MapGroup("/ops").MapPaxosData("operators");
        return app;
    }

    private sealed class ServerProbe;

    private sealed class Shop
    {
        public int Price { get; set; }

        public string? Label { get; set; }
    }

    private sealed class PriceHeader(RequestDelegate next, IOptions<Shop> shop)
    {
        private readonly string price = $"{shop.Value.Price}";

        public Task InvokeAsync(HttpContext context)
        {
            context.Response.Headers["X-Price"] = price;
            return next(context);
        }
    }
}
