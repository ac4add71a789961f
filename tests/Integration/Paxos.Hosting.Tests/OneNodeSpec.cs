using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Paxos.Actors;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;

namespace Paxos.Hosting.Tests;

/// <summary>An app that is a cluster of its own.</summary>
public sealed class OneNodeSpec : Akka.Hosting.TestKit.TestKit
{
    private readonly TemporaryDirectory directory = new();

    protected override void ConfigureServices(HostBuilderContext context, IServiceCollection services)
    {
        services.AddPaxos();
        services.AddHealthChecks();
    }

    protected override void ConfigureAkka(AkkaConfigurationBuilder builder, IServiceProvider provider) => builder
        .WithPaxos(options =>
        {
            options.Node = "a";
            options.Members = new Dictionary<string, string> { ["a"] = $"127.0.0.1:{FreePorts.Take(1)[0]}" };
            options.Bootstrap = true;
            options.DataDirectory = directory.Path;
            options.Setup = PaxosSetup.Empty.WithMachine("sum", () => new Sum());
        })
        .WithPaxosReadinessCheck(HealthStatus.Degraded);

    protected override async Task AfterAllAsync()
    {
        await Sys.Terminate();
        directory.Dispose();
    }

    [Fact]
    public async Task The_app_injects_what_it_needs()
    {
        var ct = TestContext.Current.CancellationToken;
        var node = Host.Services.GetRequiredService<PaxosExtension>();
        Assert.Same(PaxosExtension.For(Sys), node);
        Assert.Same(node, Host.Services.GetRequiredService<IPaxos>());
        Assert.Same(node.Registers, Host.Services.GetRequiredService<IRegisterStore>());
        Assert.Contains("WithPaxosClient", Assert.Throws<InvalidOperationException>(Host.Services.GetRequiredService<PaxosClient>).Message);

        await node.ReadyAsync(ct);
        Assert.Equal("blue", await Host.Services.GetRequiredService<IPaxos>().DecideAsync("color", "blue", ct));
        Assert.Equal(5, await node.StateMachine<int, int>("sum").ApplyAsync(5, ct: ct));
    }

    [Fact]
    public async Task The_node_is_healthy_when_it_is_ready_and_says_what_is_missing_when_it_is_not()
    {
        var ct = TestContext.Current.CancellationToken;
        var checks = Host.Services.GetRequiredService<HealthCheckService>();
        await PaxosExtension.For(Sys).ReadyAsync(ct);
        Assert.Equal(HealthStatus.Healthy, (await CheckAsync()).Status);

        await Sys.Terminate();
        var failed = await CheckAsync();
        Assert.Equal(HealthStatus.Degraded, failed.Status);
        Assert.Equal(PaxosExtension.For(Sys).Status.Missing, failed.Description);
        Assert.Equal(["akka", "ready"], failed.Tags.Order());

        async Task<HealthReportEntry> CheckAsync() =>
            (await checks.CheckHealthAsync(check => check.Name == "paxos.ready", ct)).Entries["paxos.ready"];
    }

    private sealed class Sum : StateMachine<int, int>
    {
        private int sum;

        public override int Apply(int command, in Context context) => sum += command;

        public override Action<Stream> Freeze()
        {
            var frozen = sum;
            return stream => stream.Write(BitConverter.GetBytes(frozen));
        }

        public override void Restore(Stream snapshot)
        {
            var bytes = new byte[sizeof(int)];
            snapshot.ReadExactly(bytes);
            sum = BitConverter.ToInt32(bytes);
        }
    }
}
