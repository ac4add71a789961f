namespace Paxos.Packages.Tests;

/// <summary>What needs a process of its own: an app without reflection in System.Text.Json, which then blocks its thread pool.</summary>
[Trait("Tier", "ci")]
[Collection(nameof(Packages))]
public sealed class HardAppTests(Packages packages)
{
    private const string Program = """
        using Akka.Hosting;
        using Paxos.Actors;
        using Paxos.Coordination;
        using Paxos.Hosting;

        var builder = WebApplication.CreateBuilder(["--urls", "http://127.0.0.1:0"]);
        var options = new PaxosOptions { SingleNode = true, DataDirectory = "data", WaitUntilReady = true };
        builder.Services.AddPaxos().AddAkka("app", akka => akka.WithPaxos(options)
            // The shutdown would wait for the pool.
            .AddHocon("akka.coordinated-shutdown.run-by-clr-shutdown-hook = off", HoconAddMode.Prepend));
        var app = builder.Build();
        await app.StartAsync();
        var paxos = app.Services.GetRequiredService<IPaxos>();
        Console.WriteLine($"lamp: {(await paxos.Register<string>("lamp").WriteAsync("on")).Value}");
        try { paxos.Register<int>("count"); }
        catch (InvalidOperationException e) { Console.WriteLine(e.Message); }

        var timeout = TimeSpan.FromSeconds(6);
        CancellationToken[] tokens =
        [
            (await paxos.Lock("lock", new() { Timeout = timeout }).AcquireAsync()).Lost,
            (await paxos.Registers.OpenSessionAsync(timeout)).Ended,
        ];
        var linked = Array.ConvertAll(tokens, token => CancellationTokenSource.CreateLinkedTokenSource(token).Token.WaitHandle);
        new Thread(() =>
        {
            ThreadPool.SetMaxThreads(Environment.ProcessorCount, Environment.ProcessorCount);
            for (var i = 0; i < 1000; i++)
                ThreadPool.QueueUserWorkItem(_ => Thread.Sleep(Timeout.Infinite));
            var areTold = WaitHandle.WaitAll(linked, TimeSpan.FromMinutes(1));
            Console.WriteLine($"told: {areTold}, blocked: {ThreadPool.PendingWorkItemCount > 0}");
            Environment.Exit(0);
        }).Start();
        Thread.Sleep(Timeout.Infinite);
        """;

    [Fact]
    public async Task Strings_need_no_reflection_and_a_loss_needs_no_pool()
    {
        var folder = Directory.CreateDirectory(Path.Combine(packages.Folder, "hard")).FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "Program.cs"), Program);
        await File.WriteAllTextAsync(Path.Combine(folder, "hard.csproj"), $"""
            <Project Sdk="Microsoft.NET.Sdk.Web">
              <PropertyGroup>
                <TargetFramework>net11.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <JsonSerializerIsReflectionEnabledByDefault>false</JsonSerializerIsReflectionEnabledByDefault>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="Paxos.Hosting" Version="{packages.Version}" />
              </ItemGroup>
            </Project>
            """);
        var printed = await packages.RunAsync(folder, "run");
        Assert.Contains("lamp: on", printed, StringComparison.Ordinal);
        Assert.Contains("JsonSerializerIsReflectionEnabledByDefault to true", printed, StringComparison.Ordinal);
        Assert.Contains("told: True, blocked: True", printed, StringComparison.Ordinal);
    }
}
