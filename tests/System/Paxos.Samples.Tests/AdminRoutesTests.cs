using System.Net;
using Akka.Hosting;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Paxos.AspNetCore;
using Paxos.Hosting;

namespace Paxos.Samples.Tests;

/// <summary>The routes of <c>MapPaxosAdmin</c> in an app that has a login page, and caches everything.</summary>
public sealed class AdminRoutesTests
{
    private const string Proof = "X-Operator";

    [Theory]
    [InlineData("plain", true)]
    [InlineData("fallback policy", true)]
    [InlineData("cached group", true)]
    [InlineData("anonymous group", false)]
    [InlineData("anonymous group with attribute", false)]
    [InlineData("implicit middleware", true)]
    public async Task A_stranger_is_refused_after_an_operator_was_served(string variant, bool isRefusedByMiddleware)
    {
        var (checks, passed) = (0, 0);
        var builder = WebApplication.CreateBuilder();
        builder.WebHost.UseTestServer();
        builder.Logging.ClearProviders();
        var options = new PaxosOptions { SingleNode = true, TemporaryData = true, WaitUntilReady = true };
        builder.Services.AddAkka("app", akka => akka.WithPaxos(options));
        builder.Services.AddAuthentication().AddCookie();
        builder.Services.AddResponseCaching().AddOutputCache(cache => cache.AddBasePolicy(all => all.Expire(TimeSpan.FromHours(1))));
        builder.Services.AddAuthorizationBuilder()
            .SetFallbackPolicy(variant is "fallback policy" ? new AuthorizationPolicyBuilder().RequireAuthenticatedUser().Build() : null)
            .AddPolicy("operators", policy => policy.RequireAssertion(
                context => ++checks > 0 && ((HttpContext)context.Resource!).Request.Headers.ContainsKey(Proof)));
        await using var app = builder.Build();
        app.UseRouting();
        if (variant is not "implicit middleware")
            app.UseAuthorization();
        app.Use((context, next) => ++passed > 0 ? next(context) : Task.CompletedTask).UseResponseCaching().UseOutputCache();
        var group = app.MapGroup("");
        group.MapPaxosAdmin("operators");
        if (variant is "cached group")
            group.CacheOutput(policy => policy.Expire(TimeSpan.FromHours(1)));
        if (variant is "anonymous group with attribute")
            group.WithMetadata(new OutputCacheAttribute());
        if (variant.StartsWith("anonymous", StringComparison.Ordinal))
            group.AllowAnonymous();
        await app.StartAsync();

        using HttpClient stranger = app.GetTestClient(), admin = app.GetTestClient();
        admin.DefaultRequestHeaders.Add(Proof, "yes");
        foreach (var path in (string[])["/paxos/v1/backup", "/paxos/v1/status"])
        {
            (checks, passed) = (0, 0);
            await admin.GetByteArrayAsync(path);
            using var refusal = await stranger.GetAsync(path);
            Assert.Equal((HttpStatusCode.Unauthorized, 2, isRefusedByMiddleware ? 1 : 2), (refusal.StatusCode, checks, passed));
            Assert.Contains("policy 'operators'", await refusal.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        }
        await app.StopAsync();
    }

    [Fact]
    public async Task The_routes_serve_nobody_if_no_authorization_middleware_has_seen_them()
    {
        var builder = WebApplication.CreateBuilder();
        builder.WebHost.UseTestServer();
        builder.Logging.ClearProviders();
        builder.Services.AddAuthorizationBuilder().AddPolicy("operators", policy => policy.RequireAssertion(_ => true));
        await using var app = builder.Build();
        // The framework's own middleware runs before the path base is removed, so it sees no endpoint.
        app.UsePathBase("/shop");
        app.MapPaxosAdmin("operators");
        await app.StartAsync();

        using var client = app.GetTestClient();
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => client.GetAsync("/shop/paxos/v1/status"));

        Assert.Contains("UseAuthorization", refusal.Message, StringComparison.Ordinal);
        await app.StopAsync();
    }
}
