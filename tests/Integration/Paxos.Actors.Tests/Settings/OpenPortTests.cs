using Akka.Configuration;
using Akka.Remote.Transport.DotNetty;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Settings;
using Paxos.Actors.Tests.Remoting;

namespace Paxos.Actors.Tests;

public sealed class OpenPortTests
{
    private const string Tls = "akka.remote.dot-netty.tcp.enable-ssl = on\n";
    private const string Both = "paxos.tls.accept-both = on\n";
    private const string Authority = "paxos.tls.authority = authority.pem\n";
    private const string Everywhere = "akka.remote.dot-netty.tcp.hostname = \"0.0.0.0\"\n";
    private const string DotNetty = "akka.remote.dot-netty.tcp.transport-class = \"Akka.Remote.Transport.DotNetty.TcpTransport\"\n";

    [Theory]
    [InlineData(Tls)]
    [InlineData(Both)]
    [InlineData(Tls + "paxos.tls.authority = \" \"")]
    [InlineData(Tls + "paxos.insecure = [nodes]")]
    [InlineData(Tls + "akka.remote.dot-netty.tcp.ssl.require-mutual-authentication = off")]
    public void A_member_with_TLS_must_name_its_CA(string settings) => Assert.Contains(
        "paxos.tls.authority is not set", Assert.Throws<PaxosConfigurationException>(() => OpenPort.OfNodes(Member(settings))).Message);

    [Theory]
    [InlineData("", null)]
    [InlineData(Tls + Authority, null)]
    [InlineData(Both + Authority, "Turn off paxos.tls.accept-both")]
    [InlineData(Tls + Both + Authority, "Turn off paxos.tls.accept-both")]
    [InlineData(Tls + DotNetty, null)]
    [InlineData(Tls + Authority + Everywhere, null)]
    [InlineData(Tls + Authority + DotNetty + Everywhere, "ignores paxos.tls.authority")]
    public void TLS_that_lets_strangers_in_needs_a_permission(string settings, string? remedy)
    {
        var port = OpenPort.OfNodes(Member(settings));

        OpenPort.Check([OpenPort.Nodes], port);
        var refusal = Record.Exception(() => OpenPort.Check([OpenPort.Http], port));
        Assert.Equal(remedy is null, refusal is null);
        Assert.Contains(remedy ?? "", refusal?.Message ?? "");
    }

    [Theory]
    [InlineData(Tls)]
    [InlineData(Tls + DotNetty + Everywhere)]
    public void A_validator_of_the_app_stands_in_for_the_CA(string settings)
    {
        using var files = new TlsFiles();
        using var certificate = files.Sign("a");
        var setup = new DotNettySslSetup(certificate, false, true, false, (_, _, _, _, _) => false);

        Assert.Null(OpenPort.OfNodes(Member(settings), setup));
    }

    [Theory]
    [InlineData("off", "off", "on", "turn on TLS")]
    [InlineData("on", "on", "on", "Set suppress-validation = off in akka.remote.dot-netty.tcp.ssl")]
    [InlineData("on", "off", "off", "Set require-mutual-authentication = on in")]
    [InlineData("on", "on", "off", "Set suppress-validation = off and require-mutual-authentication = on in")]
    public void The_remedy_for_an_open_port_names_what_its_TLS_lacks(string tls, string suppresses, string isMutual, string remedy)
    {
        var config = ConfigurationFactory.ParseString($$"""
            akka.remote.dot-netty.tcp {
              hostname = "0.0.0.0", port = 1, enable-ssl = {{tls}}
              ssl { suppress-validation = {{suppresses}}, require-mutual-authentication = {{isMutual}} }
            }
            """).WithFallback(PaxosExtension.DefaultConfig());

        Assert.Contains(remedy, OpenPort.OfNodes(config)!.Remedy, StringComparison.Ordinal);
    }

    private static Config Member(string settings) =>
        ConfigurationFactory.ParseString($"akka.remote.dot-netty.tcp {{ hostname = localhost, port = 1 }}\n{settings}")
            .WithFallback(PaxosExtension.RemotingConfig())
            .WithFallback(PaxosExtension.DefaultConfig());
}
