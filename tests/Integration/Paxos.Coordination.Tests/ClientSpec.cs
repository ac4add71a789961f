using Akka.Actor;
using Akka.Configuration;
using Akka.Coordination;
using Paxos.Actors;

namespace Paxos.Coordination.Tests;

/// <summary>An app that is not a member uses leases, locks and elections over Akka.Remote.</summary>
public sealed class ClientSpec : IAsyncLifetime, IDisposable
{
    private readonly TemporaryDirectory directory = new();
    private readonly int port = FreePorts.Take(1)[0];
    private ActorSystem member = null!;
    private ActorSystem app = null!;

    [Fact]
    public async Task An_app_elsewhere_gets_leases_locks_and_leadership()
    {
        var lease = (PaxosLease)LeaseProvider.Get(app).GetLease("reports", PaxosLease.ConfigPath, "app:1");
        Assert.True(await lease.Acquire());
        Assert.True(lease.CheckLease());
        Assert.False(await LeaseProvider.Get(member).GetLease("reports", PaxosLease.ConfigPath, "member:1").Acquire());

        var (here, there) = (PaxosClient.For(app), PaxosExtension.For(member));
        var held = await there.Lock("reports").AcquireAsync();
        Assert.Null(await here.Lock("reports").TryAcquireAsync());
        var next = here.Lock("reports").AcquireAsync();
        await held.DisposeAsync();
        Assert.True((await next).Token > held.Token);

        await here.Election("boss").CampaignAsync("app");
        Assert.Equal("app", (await there.Election("boss").GetLeaderAsync())!.Value);
    }

    public async Task InitializeAsync()
    {
        member = ActorSystem.Create("paxos", Settings(port, $$"""
            paxos.node = a
            paxos.bootstrap = on
            paxos.data-dir = "{{HoconPath.Of(directory.Path)}}"
            paxos.members.a.address = "127.0.0.1:{{port}}"
            """));
        app = ActorSystem.Create("app", Settings(0, $"paxos.client {{ system = paxos, contacts = [\"127.0.0.1:{port}\"] }}"));
        await PaxosExtension.For(member).ReadyAsync();
    }

    public async Task DisposeAsync()
    {
        await Task.WhenAll(app.Terminate(), member.Terminate());
    }

    public void Dispose() => directory.Dispose();

    private static Config Settings(int port, string more) => ConfigurationFactory.ParseString($$"""
        akka.loglevel = WARNING
        akka.actor.provider = remote
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{port}} }
        akka.coordination.lease.paxos {
          lease-class = "Paxos.Coordination.PaxosLease, Paxos.Coordination"
          heartbeat-timeout = 15s
          heartbeat-interval = 3s
          lease-operation-timeout = 20s
        }
        {{more}}
        """).WithFallback(PaxosExtension.RemotingConfig());
}
