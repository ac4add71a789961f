using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Hosting.SBR;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Paxos.Actors;
using Paxos.Actors.Exceptions;

namespace Paxos.Hosting.Tests;

/// <summary>An app with a setting that would be ignored or guessed does not start, and writes nothing.</summary>
public sealed class RefusedSettingsSpec : IDisposable
{
    private const string AkkasTransport = "akka.remote.dot-netty.tcp.transport-class = "
        + "\"Akka.Remote.Transport.DotNetty.TcpTransport, Akka.Remote\"\n";

    private const string Pair = "paxos.members { a.address = \"127.0.0.1:1\", b.address = \"127.0.0.1:2\" }";

    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Theory]
    [InlineData("paxos.data-directory = x", "There is no setting 'paxos.data-directory'")]
    [InlineData("paxos.log.idempotency-keep = 3600", "is 3600, without a unit")]
    [InlineData(Pair, "Production, but paxos.members says")]
    [InlineData(AkkasTransport + Pair, "Production, but paxos.members says")]
    [InlineData("paxos { node = a, founders = [b] }", "Production, but paxos.founders says")]
    [InlineData("paxos.discovery.method = dns", "Production, but paxos.discovery says")]
    [InlineData("paxos.cluster-role = voters", "Production, but paxos.cluster-role says")]
    [InlineData("paxos.join = on", "Production, but paxos.join says")]
    public void A_single_node_in_production_refuses_a_mistake(string hocon, string says) =>
        Assert.Contains(says, RefusalOf(akka => Alone(akka).AddHocon(hocon, HoconAddMode.Prepend)));

    [Theory]
    [InlineData("127.0.0.1:1", "127.0.0.1:2")]
    [InlineData("seed.example:1")]
    public void A_single_node_in_production_refuses_the_seeds_of_a_larger_cluster(params string[] seeds) => Assert.Contains(
        "akka.cluster.seed-nodes says",
        RefusalOf(akka => Alone(akka).WithClustering(new() { SeedNodes = [.. seeds.Select(seed => $"akka.tcp://app@{seed}")] })));

    [Theory]
    [InlineData("Production", "")]
    [InlineData("Production", "paxos { node = a, members.a.address = \"127.0.0.1:1\" }")]
    [InlineData("Staging", Pair)]
    [Trait("Tier", "ci")]
    public async Task A_single_node_starts_if_it_is_alone_or_not_in_production(string environment, string hocon)
    {
        using var host = Build(akka => Alone(akka).AddHocon(hocon, HoconAddMode.Prepend), environment);

        await host.StartAsync(TestContext.Current.CancellationToken);

        var node = host.Services.GetRequiredService<PaxosExtension>();
        await node.ReadyAsync(TestContext.Current.CancellationToken);
        Assert.Single(node.Status.Groups[0].Voters);
        await host.StopAsync(TestContext.Current.CancellationToken);
    }

    [Theory]
    [InlineData("paxos.client.contact = x", "Did you mean 'contacts'?")]
    [InlineData("paxos.client.operation-timeout = 30", "is 30, without a unit")]
    public void A_client_refuses_a_mistake(string hocon, string says) =>
        Assert.Contains(says, RefusalOf(akka => Client(akka).AddHocon(hocon, HoconAddMode.Prepend)));

    [Theory]
    [InlineData("paxos.data-dir", true)]
    [InlineData("akka.remote.dot-netty.tcp.public-hostname", true)]
    [InlineData("paxos.http-address", false)]
    [InlineData("shop.url", false)]
    public void An_optional_substitution_is_refused_before_and_after_the_call_of_Paxos(string setting, bool isBefore)
    {
        AkkaConfigurationBuilder Add(AkkaConfigurationBuilder akka) => akka.AddHocon($"{setting} = ${{?NAME}}", HoconAddMode.Prepend);

        Assert.Contains($"{setting} has a substitution", RefusalOf(akka => _ = isBefore ? Alone(Add(akka)) : Add(Alone(akka))));
        Assert.Contains($"{setting} has a substitution", RefusalOf(akka => _ = isBefore ? Client(Add(akka)) : Add(Client(akka))));
    }

    [Theory]
    [InlineData("")]
    [InlineData(AkkasTransport)]
    public void The_protection_refuses_a_resolver_without_a_lease(string hocon) => Assert.Contains(
        "has chosen keep-majority",
        RefusalOf(akka => Alone(akka)
            .WithPaxosSplitBrainProtection()
            .WithClustering(new() { SplitBrainResolver = new KeepMajorityOption() })
            .AddHocon(hocon, HoconAddMode.Prepend)));

    private static AkkaConfigurationBuilder Client(AkkaConfigurationBuilder akka) =>
        akka.WithPaxosClient(options => options.Contacts = ["127.0.0.1:1"]);

    private AkkaConfigurationBuilder Alone(AkkaConfigurationBuilder akka) =>
        akka.WithPaxos(new PaxosOptions { SingleNode = true, DataDirectory = directory["data"], Journal = PaxosJournal.Segments });

    private string RefusalOf(Action<AkkaConfigurationBuilder> akka)
    {
        using var host = Build(akka, Environments.Production);
        var refusal = Assert.ThrowsAny<Exception>(host.Services.GetRequiredService<ActorSystem>).GetBaseException();
        Assert.False(Directory.Exists(directory["data"]));
        return Assert.IsType<PaxosConfigurationException>(refusal).Message;
    }

    private static IHost Build(Action<AkkaConfigurationBuilder> akka, string environment)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = environment });
        builder.Services.AddPaxos().AddAkka("app", it => akka(it.AddHocon(
            "akka.remote.dot-netty.tcp.hostname = \"127.0.0.1\"", HoconAddMode.Append)));
        return builder.Build();
    }
}
