using Akka.Actor;
using Akka.Configuration;
using Paxos.Actors.Clients;
using Paxos.Actors.Lookups;
using Paxos.Actors.Settings;
using Paxos.Remoting;

namespace Paxos.Actors.Tests.Clients;

/// <summary>Where a client listens, and whom it may call. These tests read only settings, and open no socket.</summary>
public sealed class ClientSecurityTests
{
    private const string Tcp = "akka.remote.dot-netty.tcp";
    private const string Far = "paxos.client.contacts = \"127.0.0.1:1, db.example:1\"\n";
    private const string Near = "paxos.client.contacts = \"127.0.0.2:1, LocalHost:1, [::1]:1\"\n";
    private const string Dns = "paxos.client.discovery { method = dns, port = 1, service-name = ";
    private const string Insecure = "paxos.insecure = [nodes]\n";

    [Theory]
    [InlineData(Near, null)]
    [InlineData(Far, "db.example is not a loopback address")]
    [InlineData(Far + "paxos.insecure = [http]", "db.example is not a loopback address")]
    [InlineData("paxos.client.contacts = \"akka.ssl.tcp://orders@db.example:1\"", "db.example is not a loopback address")]
    [InlineData(Far + Insecure, null)]
    [InlineData(Far + Tcp + ".enable-ssl = on", null)]
    [InlineData(Dns + "db.example }", "db.example is not a loopback address")]
    [InlineData(Dns + "localhost }", null)]
    [InlineData(Far + Tcp + ".enable-ssl = on\npaxos.tls.accept-both = on", "Turn off paxos.tls.accept-both")]
    [InlineData(Far + Insecure + "paxos.tls.accept-both = on", null)]
    public void Without_TLS_other_machines_need_a_permission(string settings, string? says)
    {
        using var system = Start(settings);

        var refusal = Record.Exception(() => ClientSettings.Check(system));

        Assert.Equal(says is null, refusal is null);
        Assert.Contains(says ?? "", refusal?.Message ?? "");
    }

    [Theory]
    [InlineData("127.0.0.1:1", "", true)]
    [InlineData("db.example:1", "", false)]
    [InlineData("db.example:1", Insecure, true)]
    public void A_discovered_contact_needs_the_same_permission(string found, string settings, bool isUsed)
    {
        using var system = Start($"{Dns}localhost }}\n{settings}");
        var members = new KnownMembers(system, new ClientSettings(system, system.Settings.Config.GetConfig("paxos.client")));

        members.OnDiscovered(new Discovered([found]), current: null);

        Assert.Equal(isUsed, members.All.Any());
        Assert.Equal(isUsed, members.DiscoveryProblem is null);
    }

    [Theory]
    [InlineData("", "127.0.0.1")]
    [InlineData(Tcp + ".port = 0", "127.0.0.1")]
    [InlineData(Tcp + ".port = 2552", "0.0.0.0")]
    [InlineData(Tcp + ".hostname = shop.example", "shop.example")]
    [InlineData(Tcp + ".public-hostname = shop.example", "0.0.0.0")]
    [InlineData(Tcp + " { port = 0, public-port = 7 }", "0.0.0.0")]
    public void A_client_listens_on_loopback_unless_its_app_configures_remoting(string settings, string host)
    {
        using var system = Start(Near + settings);

        Assert.Equal(host, new TransportSettings(ClientAddress.Apply(system, system.Settings.Config.GetConfig(Tcp))).Host);
    }

    // Akka's test transport exists only in memory.
    private static ActorSystem Start(string settings) => ActorSystem.Create("app", ConfigurationFactory.ParseString($$"""
        akka { loglevel = OFF, actor.provider = remote, remote.enabled-transports = [akka.remote.test] }
        akka.remote.test {
          transport-class = "Akka.Remote.Transport.TestTransport, Akka.Remote"
          applied-adapters = []
          registry-key = "{{Guid.NewGuid()}}"
          local-address = "test://app@memory:1"
          maximum-payload-bytes = 32000b
          scheme-identifier = test
        }
        {{settings}}
        """).WithFallback(PaxosExtension.RemotingConfig()).WithFallback(PaxosSettings.Defaults()));
}
