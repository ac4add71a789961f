using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Paxos.Actors;
using Paxos.Hosting;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Hosting;

namespace Paxos.TestKit.Tests.Clusters;

/// <summary>An app with one leader service, which runs on the members or on the clients "x" and "y".</summary>
internal static class LeaderApp
{
    public static async Task<SimulatedCluster> StartAsync(
        Script script, bool onClients, int nodes = 3, bool isBeforeAkka = false, Action<IServiceCollection>? more = null)
    {
        var cluster = await HostedCluster.StartAsync(nodes, app =>
        {
            if (onClients)
                AddNode(app.Services, isClient: false);
            else
                AddApp(app.Services, app.Configuration["Paxos:Node"]!);
        });
        foreach (var name in onClients ? ["x", "y"] : Array.Empty<string>())
            await cluster.StartAppAsync(name, app => AddApp(app.Services, name));
        return cluster;

        void AddApp(IServiceCollection services, string name)
        {
            _ = isBeforeAkka ? AddNode(AddJob(services, script, name), onClients) : AddJob(AddNode(services, onClients), script, name);
            more?.Invoke(services);
        }
    }

    public static IServiceCollection AddNode(IServiceCollection services, bool isClient) => services.AddAkka(
        "app", akka => _ = isClient ? akka.WithPaxosClient(it => it.Contacts = ["10.0.0.1:4053"]) : akka.WithPaxos(new PaxosOptions()));

    public static IServiceCollection AddJob(IServiceCollection services, Script script, string process) =>
        services.AddSingleton(script).AddSingleton(process).AddLeaderService<Job>("job");

    /// <summary>What the job does in all processes, and what it has done.</summary>
    internal sealed class Script(Func<Run, CancellationToken, Task> work)
    {
        public Func<Run, CancellationToken, Task> Work => work;

        public Action? OnCreated { get; init; }

        public Action? OnDisposed { get; init; }

        public List<Run> Runs { get; } = [];

        public int Created { get; set; }

        public int Disposed { get; set; }
    }

    internal sealed record Run(Script Script, string Process, IPaxos Paxos, ulong Token, DateTimeOffset Began)
    {
        public DateTimeOffset? Ended { get; set; }

        public Exception? Failure { get; set; }
    }

    internal sealed class Job : ILeaderService, IDisposable
    {
        private readonly Script script;
        private readonly string process;
        private readonly IPaxos paxos;
        private readonly TimeProvider time;

        public Job(Script script, string process, IPaxos paxos, TimeProvider time)
        {
            (this.script, this.process, this.paxos, this.time) = (script, process, paxos, time);
            script.Created++;
            script.OnCreated?.Invoke();
        }

        public async Task RunAsync(ulong token, CancellationToken ct)
        {
            var run = new Run(script, process, paxos, token, time.GetUtcNow());
            script.Runs.Add(run);
            try
            {
                await script.Work(run, ct);
            }
            catch (Exception e)
            {
                run.Failure = e;
                throw;
            }
            finally
            {
                run.Ended = time.GetUtcNow();
            }
        }

        public void Dispose()
        {
            script.Disposed++;
            script.OnDisposed?.Invoke();
        }
    }
}
