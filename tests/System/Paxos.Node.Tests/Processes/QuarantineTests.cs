using Akka.Actor;
using Akka.Configuration;
using Akka.Remote;
using Paxos.Actors;

namespace Paxos.Node.Tests.Processes;

[Collection(OneClusterAtATime.Name)]
[Trait("Tier", "ci")]
public sealed class QuarantineTests : IDisposable
{
    private const string Watcher = "/system/remote-watcher";

    private readonly TemporaryDirectory data = new();
    private readonly int[] ports = FreePorts.Take(3);

    public void Dispose() => data.Dispose();

    [Fact]
    public async Task A_node_that_the_others_have_quarantined_says_so_and_ends_with_an_error()
    {
        // The app may ask this actor for the id of the node's actor system.
        var file = data["a.conf"];
        await File.WriteAllTextAsync(file, $"{Settings("a")}\nakka.remote.trusted-selection-paths = [\"/user/paxos\", \"{Watcher}\"]");
        await using var node = new NodeProcess("node", "--config", file, "--http", $"127.0.0.1:{ports[2]}");
        var app = ActorSystem.Create("paxos", ConfigurationFactory.ParseString($$"""
            {{Settings("b")}}
            akka.loglevel = OFF
            akka.actor.provider = remote
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{ports[1]}} }
            """).WithFallback(PaxosExtension.RemotingConfig()));
        try
        {
            PaxosExtension.For(app);
            await node.WaitForLineAsync("Group default: ");
            var address = new Address("akka.tcp", "paxos", "127.0.0.1", ports[0]);
            var answer = await app.ActorSelection($"{address}{Watcher}")
                .Ask<RemoteWatcher.HeartbeatRsp>(RemoteWatcher.Heartbeat.Instance, Eventually.Bound);

            // Akka.Cluster does the same with a member that it removes.
            ((IRemoteActorRefProvider)((ExtendedActorSystem)app).Provider).Quarantine(address, answer.AddressUid);

            Assert.Equal(ExitCode.Refused, await node.ExitAsync());
            Assert.Contains("the other nodes accept no more messages from this process. Start it again.", node.Printed, StringComparison.Ordinal);
        }
        finally
        {
            await app.Terminate();
        }
    }

    private string Settings(string id) => $$"""
        paxos {
          node = {{id}}
          bootstrap = on
          data-dir = "{{HoconPath.Of(data.Path)}}/{{id}}"
          members.a.address = "127.0.0.1:{{ports[0]}}"
          members.b.address = "127.0.0.1:{{ports[1]}}"
        }
        """;
}
