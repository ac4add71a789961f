using Akka.Actor;
using Akka.Configuration;
using Paxos.Actors;

namespace Paxos.Node.Tests.Apps;

/// <summary>The actor systems of two apps. One runs the only node, and the other one is its client.</summary>
public sealed class MemberAndClient : IAsyncLifetime, IDisposable
{
    public const int MaxRequests = 4;

    private readonly TemporaryDirectory directory = new();

    public ActorSystem Member { get; private set; } = null!;

    public ActorSystem Client { get; private set; } = null!;

    public PaxosExtension Paxos => PaxosExtension.For(Member);

    public async Task InitializeAsync()
    {
        var port = FreePorts.Take(1)[0];
        Member = Create(port, $$"""
            paxos { node = a, bootstrap = on, data-dir = "{{directory["a"].Replace('\\', '/')}}", members.a.address = "127.0.0.1:{{port}}" }
            paxos { journal-plugin = "paxos.segment-journal", operation-timeout = 60s, leases = on, log.idempotency-max = 2 }
            """);
        await Paxos.ReadyAsync();
        Client = Create(0, $$"""paxos.client { system = shop, contacts = ["127.0.0.1:{{port}}"], operation-timeout = 60s }""");
        await PaxosClient.For(Client).ReadyAsync();
    }

    public async Task DisposeAsync()
    {
        await Client.Terminate();
        await Member.Terminate();
    }

    public void Dispose() => directory.Dispose();

    private static ActorSystem Create(int port, string settings) => ActorSystem.Create("shop", ConfigurationFactory.ParseString($$"""
        akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = remote }
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{port}} }
        paxos.limits.http { max-connections = {{MaxRequests}}, max-buffered-bytes = 100000 }
        {{settings}}
        """).WithFallback(PaxosExtension.RemotingConfig()));
}
