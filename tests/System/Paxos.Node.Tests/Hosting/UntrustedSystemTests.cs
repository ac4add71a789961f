using Akka.Actor;
using Akka.Configuration;
using Paxos.Actors;
using Paxos.Node.Hosting;

namespace Paxos.Node.Tests.Hosting;

public sealed class UntrustedSystemTests
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(30);

    private static readonly Config Local = ConfigurationFactory.ParseString("""
        akka.loglevel = OFF
        akka.actor.provider = remote
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
        """);

    [Fact]
    public async Task Another_system_cannot_suspend_the_actors_of_a_node()
    {
        using var node = ActorSystem.Create(NodeConfiguration.SystemName, Local.WithFallback(NodeConfiguration.Defaults));
        using var other = ActorSystem.Create("other", Local.WithFallback(PaxosExtension.RemotingConfig()));
        var path = node.ActorOf<Echo>("echo").Path.ToStringWithAddress(((ExtendedActorSystem)node).Provider.DefaultAddress);
        var echo = (IInternalActorRef)((ExtendedActorSystem)other).Provider.ResolveActorRef(path);
        Assert.Equal("before", await echo.Ask<string>("before", Bound));

        echo.Suspend();
        Assert.Equal("after", await echo.Ask<string>("after", Bound));
        await Task.WhenAll(node.Terminate(), other.Terminate());
    }

    [Fact]
    public async Task Another_system_cannot_create_objects_of_any_type_in_a_node()
    {
        const int Json = 1;
        using var node = ActorSystem.Create(NodeConfiguration.SystemName, Local.WithFallback(NodeConfiguration.Defaults));
        Assert.IsAssignableFrom<IPossiblyHarmful>(node.Serialization.Deserialize("{}"u8.ToArray(), Json, typeof(Echo)));
        await node.Terminate();
    }

    private sealed class Echo : ReceiveActor
    {
        public Echo() => ReceiveAny(message => Sender.Tell(message));
    }
}
