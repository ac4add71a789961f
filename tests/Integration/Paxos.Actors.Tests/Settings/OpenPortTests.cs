using Akka.Configuration;
using Paxos.Actors.Settings;

namespace Paxos.Actors.Tests;

public sealed class OpenPortTests
{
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
}
