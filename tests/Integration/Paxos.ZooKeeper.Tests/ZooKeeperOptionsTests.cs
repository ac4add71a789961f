using Akka.Configuration;
using Paxos.Actors.Exceptions;

namespace Paxos.ZooKeeper.Tests;

public sealed class ZooKeeperOptionsTests
{
    [Fact]
    public void The_defaults_are_those_of_reference_conf()
    {
        var defaults = new ZooKeeperOptions();
        var read = ZooKeeperOptions.Read(ConfigurationFactory.ParseString($"paxos.zookeeper.address = \"{defaults.Address}\""));
        Assert.Equivalent(defaults, read, strict: true);
    }

    [Theory]
    [InlineData("")]
    [InlineData("digest, kerberos")]
    [InlineData("sasl")]
    [InlineData("x509")]
    public void Enforced_authentication_needs_schemes_that_the_node_knows(string schemes)
    {
        var config = ConfigurationFactory.ParseString($"paxos.zookeeper.enforce.auth {{ enabled = on, schemes = [{schemes}] }}");
        Assert.Contains("enforce.auth.schemes", Assert.Throws<PaxosConfigurationException>(() => ZooKeeperOptions.Read(config)).Message);
    }
}
