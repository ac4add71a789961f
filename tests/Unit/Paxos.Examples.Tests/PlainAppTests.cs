using System.Net;
using System.Reflection;
using Akka.Actor;
using Akka.Configuration;
using Microsoft.AspNetCore.Builder;
using Paxos.Actors;

namespace Paxos.Examples.Tests;

/// <summary>Runs the example of docs/operations/app.md that serves the CLI's endpoints beside a plain actor system.</summary>
public sealed class PlainAppTests
{
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(2);

    private delegate Task Example(ActorSystem system, string[] args, Action<WebApplication> started);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_example_serves_an_operator_until_the_host_or_the_system_stops(bool stopsHost)
    {
        var config = ConfigurationFactory.ParseString("""
            akka { loglevel = ERROR, actor.provider = remote, remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 } }
            paxos { single-node = on, temporary-data = on }
            """);
        using var system = ActorSystem.Create("app", config.WithFallback(PaxosExtension.RemotingConfig()));
        var started = new TaskCompletionSource<WebApplication>(TaskCreationOptions.RunContinuationsAsynchronously);
        string[] args = ["--urls=http://127.0.0.1:0", "--OperatorToken=secret", "--Logging:LogLevel:Default=Error"];
        var running = Compile()(system, args, started.SetResult);
        await await Task.WhenAny(running, started.Task).WaitAsync(Bound);
        var admin = await started.Task;

        using var http = new HttpClient { BaseAddress = new Uri(admin.Urls.Single()) };
        using var refusal = await http.GetAsync("/paxos/v1/status");
        Assert.Equal(HttpStatusCode.Unauthorized, refusal.StatusCode);
        http.DefaultRequestHeaders.Authorization = new("Bearer", "secret");
        Assert.Contains("\"single\"", await http.GetStringAsync("/paxos/v1/status"));

        if (stopsHost)
            admin.Lifetime.StopApplication();
        else
            await system.Terminate();
        await Task.WhenAll(running, system.WhenTerminated).WaitAsync(Bound);
    }

    private static Example Compile()
    {
        var parts = Manual.Today.Blocks("docs/operations/app.md")[1].Split("\n\n", 2);
        var source = $$"""
            using Paxos.Samples.Orders;
            {{parts[0]}}
            public static class Example
            {
                static void Main() { }

                public static async Task RunAsync(ActorSystem system, string[] args, Action<WebApplication> started)
                {
                    {{parts[1].Replace("StartAsync();", "StartAsync(); started(admin);", StringComparison.Ordinal)}}
                }
            }
            """;
        using var image = new MemoryStream();
        var policy = Manual.Today.Read("src/Samples/Orders/OperatorToken.cs");
        var result = Compiler.Compile(Compiler.WebUsings, Manual.Today.GlobalUsings, policy, source).Emit(image);
        Assert.True(result.Success, string.Join('\n', result.Diagnostics));
        return Assembly.Load(image.ToArray()).GetType("Example")!.GetMethod("RunAsync")!.CreateDelegate<Example>();
    }
}
