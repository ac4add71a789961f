using System.Diagnostics;
using System.Text.Json;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Coordination;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Paxos.Actors;
using Paxos.Coordination;
using Paxos.Hosting;

namespace Paxos.Samples.Cluster;

/// <summary>One node of the app. The split brain resolver, the singleton and the shards use leases that Paxos keeps.</summary>
internal static class ClusterNode
{
    /// <summary>These words begin the lines for the program that has started this node. The other lines are the log.</summary>
    public const string SaysMark = "says ";
    public const string ViewMark = "view ";

    private const int Shards = 4;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <param name="seeds">The nodes that the new node asks to join the cluster. The node itself: it forms the cluster.</param>
    public static async Task RunAsync(char node, string directory, Ports ports, string seeds)
    {
        // The input ends when the program that has started this node has ended.
        _ = Task.Run(() =>
        {
            Console.In.ReadToEnd();
            Process.GetCurrentProcess().Kill();
        });
        var builder = Host.CreateApplicationBuilder();
        builder.Services.AddPaxos().AddAkka("app", akka => Configure(akka, node, directory, ports, seeds, new FencedStore(directory)));
        using var host = builder.Build();
        await host.StartAsync();
        var system = host.Services.GetRequiredService<ActorSystem>();
        var customers = ActorRegistry.For(system).Get<Customer>();
        var paxos = host.Services.GetRequiredService<IPaxos>() as PaxosExtension;

        NodeView? last = null;
        while (!system.WhenTerminated.IsCompleted)
        {
            customers.Tell($"customer-{Random.Shared.Next(10 * Shards)}");
            var view = ViewOf(system, ports, paxos);
            if (view != last)
                Console.WriteLine(ViewMark + JsonSerializer.Serialize(last = view));
            await Task.Delay(Pause);
        }
    }

    /// <summary>Prints a line for the user.</summary>
    public static void Say(string what) => Console.WriteLine(SaysMark + what);

    private static NodeView ViewOf(ActorSystem system, Ports ports, PaxosExtension? paxos)
    {
        var cluster = Akka.Cluster.Cluster.Get(system);
        var lease = LeaseProvider.Get(system).GetLease($"{system.Name}-akka-sbr", PaxosLease.ConfigPath, cluster.SelfAddress.HostPort());
        var leader = paxos?.Status.Groups.FirstOrDefault(group => group.Group == "paxos-leases")?.Leader;
        return new NodeView(
            NodesOf(cluster.State.Members.Where(member => member.Status == MemberStatus.Up)),
            NodesOf(cluster.State.Unreachable),
            $"{leader}",
            lease.CheckLease());

        string NodesOf(IEnumerable<Member> members) =>
            string.Concat(members.Select(member => ports.NodeAt(member.Address.Port!.Value)).Order());
    }

    public static void Configure(AkkaConfigurationBuilder akka, char node, string directory, Ports ports, string seeds, IFencedStore store)
    {
        if (Ports.Voters.Contains(node))
        {
            akka.WithPaxos(options =>
            {
                options.Node = $"{node}";
                options.Members = Ports.Voters.ToDictionary(voter => $"{voter}", voter => $"127.0.0.1:{ports.Public(voter)}");
                options.DataDirectory = Path.Combine(directory, $"{node}");
            });
        }
        else
        {
            akka.WithPaxosClient(options =>
            {
                options.System = "app";
                options.Contacts = [.. Ports.Voters.Select(voter => $"127.0.0.1:{ports.Public(voter)}")];
            });
        }
        akka.WithPaxosSplitBrainProtection(quickTakeover: true);

        var writer = $"{node} {Environment.ProcessId}";
        akka.WithRemoting("127.0.0.1", ports.Own(node), publicPort: ports.Public(node));
        akka.WithClustering(new() { SeedNodes = [.. seeds.Select(seed => $"akka.tcp://app@127.0.0.1:{ports.Public(seed)}")] });
        akka.WithSingleton<Counter>(Counter.Name, Props.Create(() => new Counter(store, writer)));
        akka.WithShardRegion<Customer>(
            Customer.TypeName,
            _ => Props.Create(() => new Customer(store, writer)),
            HashCodeMessageExtractor.Create(Shards, message => message as string),
            new ShardOptions { StateStoreMode = StateStoreMode.DData });
    }
}

/// <summary>How a node sees the cluster.</summary>
/// <param name="Members">The members that are up, such as <c>abcd</c>.</param>
/// <param name="Unreachable">The members that the node, or another one that it hears, cannot reach.</param>
/// <param name="PaxosLeader">The node that leads the log of the leases. Empty: unknown.</param>
/// <param name="HoldsLease">The node holds the lease of the split brain resolver.</param>
internal sealed record NodeView(string Members, string Unreachable, string PaxosLeader, bool HoldsLease);
