using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Paxos.Hosting.Tests;

/// <summary>tests/External/Manual runs these options on real processes.</summary>
public sealed class TlsOptionsTests
{
    [Theory]
    [InlineData("a.pem", false, true)]
    [InlineData("a.pem", true, false)]
    [InlineData("", false, false)]
    [InlineData(null, false, false)]
    public void A_certificate_turns_TLS_on_except_for_a_single_node(string? certificate, bool isSingle, bool hasTls)
    {
        var config = Builder().WithPaxos(new PaxosOptions { Certificate = certificate, SingleNode = isSingle }).Configuration.Value;

        Assert.Equal(hasTls, config.GetBoolean("akka.remote.dot-netty.tcp.enable-ssl"));
    }

    [Theory]
    [InlineData("", true, "nodes")]
    [InlineData("zookeeper", true, "zookeeper nodes")]
    [InlineData("nodes, zookeeper", false, "zookeeper")]
    [InlineData("nodes", false, "")]
    [InlineData("nodes", null, "nodes")]
    public void Insecure_changes_only_the_port_of_the_nodes(string before, bool? isInsecure, string after)
    {
        var builder = Builder().AddHocon($"paxos.insecure = [{before}]", HoconAddMode.Append).WithPaxos(it => it.Insecure = isInsecure);

        Assert.Equal(after, string.Join(' ', builder.Configuration.Value.GetStringList("paxos.insecure")));
    }

    [Theory]
    [InlineData(true, "nodes")]
    [InlineData(false, "")]
    [InlineData(null, "")]
    public void A_client_has_the_same_permission(bool? isInsecure, string ports)
    {
        var config = Builder().WithPaxosClient(it => it.Insecure = isInsecure).Configuration.Value;

        Assert.Equal(ports, string.Join(' ', config.GetStringList("paxos.insecure", [])));
    }

    [Fact]
    public async Task A_client_listens_on_loopback()
    {
        await using var apps = new Apps();

        var services = await apps.StartAsync(akka => akka.WithPaxosClient(it => it.Contacts = [$"127.0.0.1:{FreePorts.Take(1)[0]}"]));

        Assert.Equal("127.0.0.1", ((ExtendedActorSystem)services.GetRequiredService<ActorSystem>()).Provider.DefaultAddress.Host);
    }

    private static AkkaConfigurationBuilder Builder() => new(new ServiceCollection(), "test");
}
