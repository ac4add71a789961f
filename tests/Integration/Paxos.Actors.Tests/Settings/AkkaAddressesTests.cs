using Akka.Configuration;
using Paxos.Actors.Settings;

namespace Paxos.Actors.Tests;

public sealed class AkkaAddressesTests
{
    [Theory]
    [InlineData("hostname = Shop.example, port = 1", true)]
    [InlineData("hostname = \"0.0.0.0\", port = 2, public-hostname = shop.example, public-port = 1", true)]
    [InlineData("hostname = shop.example, port = 2", false)]
    [InlineData("hostname = other.example, port = 1", false)]
    public void A_seed_is_the_app_itself_if_it_has_its_public_host_and_port(string transport, bool isOwn)
    {
        var config = ConfigurationFactory.ParseString(
            $"akka.remote.dot-netty.tcp {{ {transport} }}\nakka.cluster.seed-nodes = [\"akka.tcp://app@shop.example:1\"]");

        Assert.Equal(isOwn, !AkkaAddresses.OtherSeeds(config).Any());
    }
}
