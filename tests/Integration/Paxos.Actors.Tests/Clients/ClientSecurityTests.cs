using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Paxos.Actors.Clients;
using Paxos.Actors.Lookups;
using Paxos.Actors.Settings;
using Paxos.Remoting.Sockets;

namespace Paxos.Actors.Tests.Clients;

/// <summary>Where a client listens, and whom it may call. These tests read only settings, and open no socket.</summary>
public sealed class ClientSecurityTests
{
    private const string Tcp = "akka.remote.dot-netty.tcp";
    private const string Far = "paxos.client.contacts = \"127.0.0.1:1, db.example:1\"\n";
    private const string Near = "paxos.client.contacts = \"127.0.0.2:1, LocalHost:1, [::1]:1\"\n";
    private const string Dns = "paxos.client.discovery { method = dns, port = 1, service-name = ";
    private const string Plugin = "paxos.client.discovery { method = kubernetes-api, service-name = paxos }\n";
    private const string Fixed = "paxos.client.discovery { method = config, service-name = db }\n"
        + "akka.discovery.config.services.db.endpoints = ";

    private const string Role = "paxos.cluster-role = voters\n";
    private const string OnLoopback = Tcp + ".hostname = localhost\n";
    private const string Finds = "can find contacts that are not on loopback";
    private const string Insecure = "paxos.insecure = [nodes]\n";
    private const string Tls = Tcp + ".enable-ssl = on\n";
    private const string Authority = "paxos.tls.authority = authority.pem\n";
    private const string DotNetty = Tcp + ".transport-class = \"Akka.Remote.Transport.DotNetty.TcpTransport\"\n";

    [Theory]
    [InlineData(Near, null)]
    [InlineData(Far, "db.example is not a loopback address")]
    [InlineData(Far + "paxos.insecure = [http]", "db.example is not a loopback address")]
    [InlineData("paxos.client.contacts = \"akka.ssl.tcp://orders@db.example:1\"", "db.example is not a loopback address")]
    [InlineData(Far + Insecure, null)]
    [InlineData(Far + Tls + Authority, null)]
    [InlineData(Far + Tls, "paxos.tls.authority is not set")]
    [InlineData(Near + Tls + Insecure, "paxos.tls.authority is not set")]
    [InlineData(Far + Tls + Authority + DotNetty, "others could pose as a member")]
    [InlineData(Plugin + Tls + DotNetty, "ignores paxos.tls.authority")]
    [InlineData(Far + Tls + DotNetty + Insecure, null)]
    [InlineData(Near + Tls + DotNetty, null)]
    [InlineData(Dns + "db.example }", "'db.example' (dns) " + Finds)]
    [InlineData(Dns + "localhost }", null)]
    [InlineData(Plugin, Finds)]
    [InlineData(Near + Plugin, Finds)]
    [InlineData(Plugin + Insecure, null)]
    [InlineData(Plugin + Tls + Authority, null)]
    [InlineData(Fixed + "[\"127.0.0.1:1\", \"db.example:1\"]", Finds)]
    [InlineData(Fixed + "[\"127.0.0.1:1\", localhost]", null)]
    [InlineData(Role, Finds)]
    [InlineData(Role + Tcp + ".hostname = shop.example", Finds)]
    [InlineData(Role + OnLoopback + Tcp + ".public-hostname = shop.example", Finds)]
    [InlineData(Role + OnLoopback + "akka.cluster.seed-nodes = [\"akka.tcp://app@db.example:1\"]", Finds)]
    [InlineData(Role + OnLoopback + "akka.cluster.seed-nodes = [\"akka.tcp://app@127.0.0.1:1\"]", null)]
    [InlineData(Far + Tcp + ".enable-ssl = on\npaxos.tls.accept-both = on", "Turn off paxos.tls.accept-both")]
    [InlineData(Far + Insecure + Authority + "paxos.tls.accept-both = on", null)]
    public void Without_TLS_and_a_CA_other_machines_need_a_permission(string settings, string? says)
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
    [InlineData("db.example", "", true, 1)]
    [InlineData("db.example", "", false, 1)]
    [InlineData("db.example", Insecure, true, 0)]
    [InlineData("127.0.0.1", "", true, 0)]
    public async Task A_client_keeps_the_members_that_its_cluster_names_and_warns_once_of_plain_text(
        string host, string settings, bool isListed, int warnings)
    {
        using var system = Start($"{Near}{settings}akka.loglevel = WARNING\nakka.stdout-loglevel = OFF\nakka.loggers = []");
        var members = new KnownMembers(system, new ClientSettings(system, system.Settings.Config.GetConfig("paxos.client")));
        var log = Inbox.Create(system);
        system.EventStream.Subscribe(log.Receiver, typeof(Warning));
        Address[] named = [new("akka.tcp", "app", host, 2), new("akka.tcp", "app", host, 3)];

        foreach (var member in named)
        {
            if (isListed)
                members.OnListed([$"{member}"], by: members.All.First());
            else
                members.Add(member);
            Assert.Contains(members.All, known => known.Host == host && known.Port == member.Port);
        }

        log.Receiver.Tell("end");
        List<string> lines = [];
        while (await log.ReceiveAsync(TimeSpan.FromMinutes(1)) is Warning warning)
            lines.Add($"{warning.Message}");
        Assert.Equal(warnings, lines.Count(line => line.Contains($"may call the member at {host}", StringComparison.Ordinal)));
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
