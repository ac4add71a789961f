using System.Net;
using System.Security.Claims;
using Akka.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Paxos.Actors;
using Paxos.AspNetCore;
using Paxos.Hosting;
using static System.Net.HttpStatusCode;

namespace Paxos.Samples.Tests;

/// <summary>The middleware of an app with <c>AddPaxosConfiguration</c> keeps no default, and no remote operator bypasses it.</summary>
[Trait("Tier", "ci")]
public sealed class EarlyMiddlewareTests : IAsyncLifetime
{
    private const string Status = "/paxos/v1/status";
    private const string Local = "127.0.0.1";
    private const string Remote = "192.0.2.1";
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly TaskCompletionSource invalid = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private WebApplication app = null!;
    private Task starting = null!;

    private HeldServer Server => (HeldServer)app.Services.GetRequiredService<IServer>();

    [Theory]
    [InlineData("constructor")]
    [InlineData("after UseWhen")]
    [InlineData("in UseWhen")]
    [InlineData("singleton")]
    [InlineData("singleton for each request")]
    [InlineData("singleton of a health check")]
    [InlineData("singleton after a read in Program.cs")]
    [InlineData("root")]
    public async Task Nothing_keeps_a_default(string reader)
    {
        await ListenAsync(section: reader == "root" ? null : "Shop", use: () =>
        {
            if (reader == "singleton after a read in Program.cs")
                Assert.Equal(1, app.Services.GetRequiredService<IOptionsMonitor<Shop>>().CurrentValue.Price);
            _ = reader switch
            {
                "constructor" or "root" => app.Use(CopyPrice),
                "after UseWhen" => app.UseWhen(_ => true, _ => { }).Use(CopyPrice),
                "in UseWhen" => app.UseWhen(_ => true, branch => branch.Use(CopyPrice)),
                "singleton of a health check" => app,
                "singleton for each request" => app.Use((context, next) => CopyTill(next)(context)),
                _ => app.Use(CopyTill),
            };
        });
        Assert.Equal((OK, ServiceUnavailable, OK), (await GetAsync("/live"), await GetAsync("/till"), await GetAsync(Status, Local)));
        await SetPriceAsync("80");
        await LoadAsync();

        using var answer = await SendAsync(new(HttpMethod.Get, "/price"), Remote);
        Assert.Equal("80", await answer.Content.ReadAsStringAsync());
        if (reader != "singleton of a health check")
            Assert.Equal(["80"], answer.Headers.GetValues("X-Price"));
        Assert.Equal(OK, await GetAsync("/till"));
    }

    [Fact]
    public async Task Middleware_that_needs_no_register_is_created_once()
    {
        var instances = 0;
        await ListenAsync(() => app.UseWhen(_ => true, _ => { }).Use(next => Stamp(next, ++instances)));
        await LoadAsync();
        Assert.Equal((OK, 1), (await GetAsync("/price"), instances));
    }

    [Fact]
    public async Task Invalid_options_in_a_constructor_wait_for_the_correction()
    {
        await ListenAsync(() => app.Use(CopyPrice));
        await SetPriceAsync("0");
        Server.Release.SetResult();
        await invalid.Task.WaitAsync(Patience);
        Assert.Equal(ServiceUnavailable, await GetAsync("/price"));
        await SetPriceAsync("80");
        await LoadAsync();
        Assert.Equal(OK, await GetAsync("/price"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Invalid_options_for_each_request_do_not_prevent_the_correction(bool hasErrorPage)
    {
        await ListenAsync(validatesOnStart: true, use: () =>
        {
            if (hasErrorPage)
                app.UseExceptionHandler(page => page.Run(context => context.Response.WriteAsync("Sorry")));
            app.Use((context, next) => CopyPrice(next)(context));
        });
        await SetPriceAsync("0");
        Server.Release.SetResult();
        await invalid.Task.WaitAsync(Patience);
        Assert.Equal((ServiceUnavailable, OK), (await GetAsync(Status), await GetAsync("/live")));
        await SetPriceAsync("80");
        await LoadAsync();
        Assert.Equal(OK, await GetAsync(Status));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Operators_are_served_below_a_path_base(bool needsSection)
    {
        await ListenAsync(() => app.UsePathBase("/shop").UseAuthorization().Use(next => needsSection ? CopyPrice(next) : next));
        Assert.Equal((OK, OK), (await GetAsync("/shop/live"), await GetAsync("/shop" + Status, Local)));
        Assert.Equal(needsSection ? ServiceUnavailable : OK, await GetAsync("/shop" + Status));
        Assert.Equal((ServiceUnavailable, ServiceUnavailable), (await GetAsync("/shop/price"), await GetAsync("/shop/orders/live")));
        await SetPriceAsync("80", pathBase: "/shop");
    }

    [Theory]
    [InlineData(false, Gone)]
    [InlineData(true, ServiceUnavailable)]
    public async Task Only_a_direct_local_caller_skips_the_middleware(bool needsSection, HttpStatusCode refusal)
    {
        await ListenAsync(() => app.Use(next => needsSection ? CopyPrice(next) : next).Use(next => context =>
            context.GetEndpoint() is null ? next(context) : Results.StatusCode((int)Gone).ExecuteAsync(context)));
        Assert.Equal((OK, OK), (await GetAsync(Status, Local), await GetAsync(Status, "::1")));
        foreach (var header in (string[])["Forwarded", "x-forwarded-for", "X-Forwarded-Host", "X-Real-IP"])
            Assert.Equal(refusal, await GetAsync(Status, Local, header));
        Assert.Equal(Unauthorized, await GetAsync(Status, Local, "X-Stranger"));
        using var answer = await SendAsync(new(HttpMethod.Get, Status), Remote);
        Assert.Equal(refusal, answer.StatusCode);
        if (needsSection)
            Assert.Contains("run the CLI", (await answer.Content.ReadFromJsonAsync<ProblemDetails>())!.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_a_section_the_middleware_of_any_app_waits_for_the_load()
    {
        await ListenAsync(() => { }, section: null);
        Assert.Equal((OK, OK, ServiceUnavailable), (await GetAsync("/live"), await GetAsync(Status, Local), await GetAsync(Status)));
    }

    [Fact]
    public async Task A_local_caller_whom_only_the_middleware_knows_is_served()
    {
        await ListenAsync(() => app.Use((context, next) =>
        {
            context.User = new ClaimsPrincipal(new ClaimsIdentity("own"));
            return next(context);
        }).UseAuthorization());
        Assert.Equal(OK, await GetAsync(Status, Local, "X-Stranger"));
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        Server.Release.TrySetResult();
        await starting.WaitAsync(Patience);
        await app.StopAsync();
        await app.DisposeAsync();
    }

    private static RequestDelegate Stamp(RequestDelegate next, int price) => context =>
    {
        context.Response.Headers["X-Price"] = $"{price}";
        return next(context);
    };

    private RequestDelegate CopyPrice(RequestDelegate next) =>
        Stamp(next, app.Services.GetRequiredService<IOptionsMonitor<Shop>>().CurrentValue.Price);

    private RequestDelegate CopyTill(RequestDelegate next) => Stamp(next, app.Services.GetRequiredService<Till>().Price);

    private Task LoadAsync()
    {
        Server.Release.TrySetResult();
        return starting.WaitAsync(Patience);
    }

    private async Task SetPriceAsync(string price, string pathBase = "")
    {
        await app.Services.GetRequiredService<IPaxos>().ReadyAsync();
        using var answer = await SendAsync(
            new(HttpMethod.Put, $"{pathBase}/paxos/v1/registers/app/shop/price") { Content = new StringContent(price) }, Local);
        answer.EnsureSuccessStatusCode();
    }

    private async Task<HttpStatusCode> GetAsync(string path, string caller = Remote, string header = "X-Other")
    {
        using var answer = await SendAsync(new(HttpMethod.Get, path) { Headers = { { header, "value" } } }, caller);
        return answer.StatusCode;
    }

    private async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, string caller)
    {
        var handler = Server.Inner.CreateHandler(context => context.Connection.RemoteIpAddress = IPAddress.Parse(caller));
        using var http = new HttpClient(handler) { BaseAddress = new Uri("http://localhost") };
        return await http.SendAsync(request);
    }

    private async Task ListenAsync(Action use, string? section = "Shop", bool validatesOnStart = false)
    {
        var builder = WebApplication.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.AddPaxosConfiguration(section is null ? "app/" : "app/shop/", section);
        var services = builder.Services.AddSingleton<IServer>(provider => new HeldServer(new TestServer(provider)));
        services.AddPaxos().AddAkka("app", akka => akka.WithPaxos(new PaxosOptions { SingleNode = true, TemporaryData = true }));
        var options = services.AddSingleton<Till>().AddOptions<Shop>().BindConfiguration("Shop").Validate(shop =>
        {
            if (shop.Price == 0)
                invalid.TrySetResult();
            return shop.Price > 0;
        });
        if (validatesOnStart)
            options.ValidateOnStart();
        services.AddAuthentication();
        services.AddAuthorizationBuilder().AddPolicy("operators", policy => policy.RequireAssertion(caller =>
            caller.User.Identity?.IsAuthenticated == true || !((HttpContext)caller.Resource!).Request.Headers.ContainsKey("X-Stranger")));
        services.AddHealthChecks().AddCheck<Till>("till");
        app = builder.Build();
        use();
        app.MapGet("/price", (Till till) => till.Price);
        app.MapGet("/orders/{id}", (string id) => id);
        app.MapHealthChecks("/live", new() { Predicate = _ => false });
        app.MapHealthChecks("/till", new() { Predicate = check => check.Name == "till" });
        app.MapPaxosAdmin("operators");
        app.MapPaxosData("operators");
        starting = app.StartAsync();
        await await Task.WhenAny(Server.Listening.Task, starting).WaitAsync(Patience);
    }

    private sealed class Shop
    {
        public int Price { get; set; } = 1;
    }

    private sealed class Till(IOptionsMonitor<Shop> shop) : IHealthCheck
    {
        public int Price { get; } = shop.CurrentValue.Price;

        public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
            Task.FromResult(HealthCheckResult.Healthy());
    }

    /// <summary>Serves requests, but delays the first load, which follows the start of the server.</summary>
    private sealed class HeldServer(TestServer inner) : IServer
    {
        public TestServer Inner => inner;

        public TaskCompletionSource Listening { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Release { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public IFeatureCollection Features => inner.Features;

        public async Task StartAsync<TContext>(IHttpApplication<TContext> application, CancellationToken cancellationToken)
            where TContext : notnull
        {
            await ((IServer)inner).StartAsync(application, cancellationToken);
            Listening.SetResult();
            await Release.Task;
        }

        public Task StopAsync(CancellationToken cancellationToken) => ((IServer)inner).StopAsync(cancellationToken);

        public void Dispose() => inner.Dispose();
    }
}
