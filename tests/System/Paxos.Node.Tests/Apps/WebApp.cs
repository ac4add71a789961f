using System.Text;
using System.Text.Json;
using Akka.Actor;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Timeouts;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Paxos.AspNetCore;

namespace Paxos.Node.Tests.Apps;

/// <summary>A web app with all middleware that could change an answer. A token or a cookie names the policy that it meets.</summary>
internal sealed class WebApp : IAsyncDisposable
{
    public const string Editor = "editors";
    public const string Operator = "operators";
    public const int MaxBodyBytes = 4000;

    private static readonly string[] Words = ["data", "admin", "late routing", "nested", "no middleware"];

    private readonly WebApplication app;
    private readonly string prefix;

    private WebApp(ActorSystem system, string[] shape)
    {
        Assert.Empty(shape.Except(Words));
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0").ConfigureKestrel(kestrel => kestrel.Limits.MaxRequestBodySize = MaxBodyBytes);
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton(system).Configure<HostOptions>(host => host.ShutdownTimeout = Timeout.InfiniteTimeSpan);
        if (!shape.Contains("no middleware"))
            AddMiddleware(builder.Services, shape);
        foreach (var name in (string[])[Editor, Operator])
        {
            builder.Services.AddAuthorizationBuilder().AddPolicy(name, policy => policy.RequireAssertion(context =>
                context.Resource is HttpContext { Request: var it }
                && (it.Headers.Authorization == $"Bearer {name}" || it.Cookies["is"] == name)));
        }
        app = builder.Build();
        if (!shape.Contains("no middleware"))
            UseMiddleware(shape);
        var (group, path) = shape.Contains("nested") ? ("/{tenant}", "/shop/a%20b") : ("", "");
        prefix = path + "/paxos";
        foreach (var word in shape)
        {
            if (word is "data")
                app.MapGroup(group).MapPaxosData(Editor);
            if (word is "admin")
                app.MapGroup(group).MapPaxosAdmin(Operator).DisableRequestTimeout();
        }
        app.MapFallback("{**path}", () => "The app's own page.");
    }

    public string Endpoint => app.Urls.Single() + prefix;

    public string? LastIdempotencyKey { get; private set; }

    private HttpClient Http { get; } = new(new SocketsHttpHandler { UseProxy = false, UseCookies = false, AllowAutoRedirect = false });

    /// <param name="shape">A list of <see cref="Words"/>. The routes are mapped in its order.</param>
    public static async Task<WebApp> StartAsync(ActorSystem system, string shape)
    {
        var web = new WebApp(system, shape.Split(", "));
        await web.app.StartAsync();
        return web;
    }

    /// <summary>Sends the target exactly as it is written, with a cookie, and returns at the response's headers.</summary>
    /// <param name="line">The method and the target.</param>
    public async Task<HttpResponseMessage> SendAsync(string line, HttpContent? body = null, string? user = Editor, params string[] headers)
    {
        var parts = line.Split(' ');
        var target = new Uri(Endpoint + parts[1], new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        using var request = new HttpRequestMessage(new HttpMethod(parts[0]), target) { Content = body };
        string[] all = [.. headers, $"Cookie: is={user}", "Accept-Encoding: gzip"];
        foreach (var header in all.Select(header => header.Split(": ")).DistinctBy(header => header[0]))
            request.Headers.Add(header[0], header[1]);
        return await Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }

    /// <summary>Returns the status and the body.</summary>
    public async Task<(int Status, string Body)> AskAsync(string line, string? body = null, string? user = Editor, params string[] headers)
    {
        using var content = body is null ? null : new StringContent(body);
        using var response = await SendAsync(line, content, user, headers);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    /// <summary>Runs the CLI, and returns what it has printed.</summary>
    public async Task<string> RunAsync(string command, int exitCode = 0, string input = "", string user = Editor, TextWriter? output = null)
    {
        var run = await CommandLineRun.Of(
            process => process with
            {
                Output = output ?? process.Output,
                OpenInput = () => new MemoryStream(Encoding.UTF8.GetBytes(input)),
                Variables = new Dictionary<string, string> { ["PAXOS_TOKEN"] = user },
            },
            [.. command.Split(' '), "--endpoints", Endpoint]);
        Assert.True(run.ExitCode == exitCode, $"{command}: {run}");
        return (run.Output + run.Error).Trim();
    }

    public Task StopAsync() => app.StopAsync();

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await app.StopAsync();
        await app.DisposeAsync();
    }

    // Before the router, the timer runs until the route stops it.
    private static TimeSpan RequestTimeout(string[] shape) =>
        shape.Contains("late routing") ? TimeSpan.FromHours(1) : TimeSpan.FromTicks(1);

    private static void AddMiddleware(IServiceCollection services, string[] shape)
    {
        services.AddResponseCaching().AddRequestDecompression().AddProblemDetails()
            .AddOutputCache(cache => cache.AddBasePolicy(all => all.Expire(TimeSpan.FromHours(1))))
            .AddResponseCompression(compression => compression.MimeTypes = ["*/*"])
            .AddRequestTimeouts(timeouts => timeouts.DefaultPolicy = new RequestTimeoutPolicy { Timeout = RequestTimeout(shape) })
            .AddCors(cors => cors.AddDefaultPolicy(
                all => all.SetIsOriginAllowed(_ => true).AllowAnyMethod().AllowAnyHeader().AllowCredentials()))
            .ConfigureHttpJsonOptions(json => json.SerializerOptions.PropertyNamingPolicy = JsonNamingPolicy.KebabCaseUpper);
        services.AddAuthentication().AddCookie();
    }

    private void UseMiddleware(string[] shape)
    {
        app.UseExceptionHandler().UseStatusCodePages().UsePathBase("/shop").Use((context, next) =>
        {
            LastIdempotencyKey = context.Request.Headers["Idempotency-Key"] is [{ } key] ? key : LastIdempotencyKey;
            return next(context);
        });
        if (!shape.Contains("late routing"))
            app.UseRouting();
        app.UseCors().UseRequestTimeouts().UseRequestDecompression().UseResponseCompression().UseResponseCaching().UseOutputCache();
        if (shape.Contains("late routing"))
            app.UseRouting();
        app.UseAuthorization();
    }
}
