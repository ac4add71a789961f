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

    [Fact]
    public async Task A_client_that_must_be_secure_does_not_start_without_TLS()
    {
        await using var apps = new Apps();
        var options = new PaxosClientOptions { Contacts = [$"127.0.0.1:{FreePorts.Take(1)[0]}"], Insecure = false };

        var refusal = await Assert.ThrowsAnyAsync<Exception>(() => apps.StartAsync(akka => akka.WithPaxosClient(options)));

        Assert.Contains("Insecure is false, but TLS is off", refusal.ToString(), StringComparison.Ordinal);
    }

    private static AkkaConfigurationBuilder Builder() => new(new ServiceCollection(), "test");
}
