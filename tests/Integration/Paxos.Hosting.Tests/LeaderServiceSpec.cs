using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Paxos.Actors;
using Paxos.Actors.Members;
using Paxos.Coordination;

namespace Paxos.Hosting.Tests;

/// <summary>What needs real threads. The test kit's spec of this name has the rest.</summary>
public sealed class LeaderServiceSpec
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [Trait("Tier", "ci")]
    [InlineData("host")]
    [InlineData("actor system")]
    public async Task A_method_that_blocks_has_its_own_thread_and_runs_from_the_founding_to_the_stop(string stopsFirst)
    {
        using var directory = new TemporaryDirectory();
        var (job, address) = (new BlockingJob(), $"127.0.0.1:{FreePorts.Take(1)[0]}");
        using (var host = Build(services => services.AddScoped(_ => job).AddLeaderService<BlockingJob>("job")))
        {
            await host.StartAsync(Ct).WaitAsync(Bound, Ct);
            Assert.False(job.BeganOnPool.Task.IsCompleted);
            await host.Services.GetRequiredService<IMembers>().FoundAsync(ct: Ct);
            Assert.False(await job.BeganOnPool.Task.WaitAsync(Bound, Ct));

            var running = host.WaitForShutdownAsync(Ct);
            if (stopsFirst == "host")
                host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
            else
                await host.Services.GetRequiredService<ActorSystem>().Terminate();
            await running.WaitAsync(Bound, Ct);
        }

        using var next = Build(_ => { });
        await next.StartAsync(Ct);
        Assert.Null(await next.Services.GetRequiredService<IPaxos>().Election("job").GetLeaderAsync(Ct));
        await next.StopAsync(Ct);

        IHost Build(Action<IServiceCollection> first)
        {
            var builder = Host.CreateEmptyApplicationBuilder(null);
            first(builder.Services);
            builder.Services.AddPaxos().AddAkka("app", akka => akka.WithPaxos(new PaxosOptions
            {
                Node = "a",
                Members = new Dictionary<string, string> { ["a"] = address },
                Bootstrap = false,
                DataDirectory = directory.Path,
                OperationTimeout = Bound,
            }));
            return builder.Build();
        }
    }

    private sealed class BlockingJob : ILeaderService
    {
        public TaskCompletionSource<bool> BeganOnPool { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task RunAsync(ulong token, CancellationToken ct)
        {
            BeganOnPool.SetResult(Thread.CurrentThread.IsThreadPoolThread);
            ct.WaitHandle.WaitOne();
            return Task.CompletedTask;
        }
    }
}
