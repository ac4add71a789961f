using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Akka.Actor;
using Akka.Event;
using Paxos.Actors;
using Paxos.Actors.Transport;
using Paxos.Protocol;
using Paxos.TestKit.Clusters;
using Paxos.ZooKeeper.Records;

namespace Paxos.ZooKeeper.Tests;

/// <summary>A node that serves clients with TLS on one port, and without on another one.</summary>
public sealed class SecurePortSpec : IAsyncLifetime, IDisposable
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UtcNow;
    private static readonly CertificateAuthority Authority = CertificateAuthority.Create(Now.AddDays(-1), Now.AddDays(1));

    private readonly TemporaryDirectory directory = new();
    private readonly int[] ports = FreePorts.Take(2);
    private readonly ConcurrentQueue<string> logged = [];
    private PaxosCluster cluster = null!;

    public async Task InitializeAsync()
    {
        using var own = Authority.SignNode(new NodeId("a"), ["127.0.0.1"], Now, Now.AddHours(1));
        await File.WriteAllTextAsync(PathOf("a.pem"), $"{own.ExportCertificatePem()}\n{own.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem()}");
        await File.WriteAllTextAsync(PathOf("authority.pem"), Authority.Certificate.ExportCertificatePem());
        cluster = await PaxosCluster.StartAsync(
            nodes: 1,
            $$"""
            akka.remote.dot-netty.tcp { enable-ssl = on, ssl.certificate.path = "{{HoconPath.Of(PathOf("a.pem"))}}" }
            paxos.tls.authority = "{{HoconPath.Of(PathOf("authority.pem"))}}"
            akka.loglevel = WARNING
            """,
            PaxosSetup.Empty.WithZooKeeper(new ZooKeeperOptions { Address = $"127.0.0.1:{ports[0]}", SecureAddress = $"127.0.0.1:{ports[1]}" }));
        var system = cluster.System("a");
        system.EventStream.Subscribe(system.ActorOf(Props.Create(() => new Ear(logged))), typeof(Warning));
        (await Client.ConnectAsync(cluster, ports[0])).Dispose();
    }

    public async Task DisposeAsync()
    {
        await cluster.DisposeAsync();
    }

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task The_subject_of_a_certificate_is_a_user_of_the_scheme_x509()
    {
        AclEntry[] own = [new(31, "x509", "CN=shop")];
        using var shop = await ConnectAsync("shop");
        await shop!.SendAsync(
            (-4, RequestType.Auth, new AuthRequest(0, "x509", [])),
            (1, RequestType.Create, new CreateRequest("/shop", [], own, 0)),
            (2, RequestType.GetData, new PathAndWatch("/shop", false)));
        Assert.Equal((-4, ErrorCode.Ok), await shop.ReceiveAsync());
        Assert.Equal((1, ErrorCode.Ok), await shop.ReceiveAsync());
        Assert.Equal((2, ErrorCode.Ok), await shop.ReceiveAsync());

        foreach (var other in (Client?[])[await ConnectAsync("bank"), await Client.ConnectAsync(cluster, ports[0])])
        {
            await other!.SendAsync(1, RequestType.GetData, new PathAndWatch("/shop", false));
            Assert.Equal((1, ErrorCode.NoAuth), await other.ReceiveAsync());
            other.Dispose();
        }
        using var plain = await Client.ConnectAsync(cluster, ports[0]);
        await plain.SendAsync(-4, RequestType.Auth, new AuthRequest(0, "x509", []));
        Assert.Equal((-4, ErrorCode.AuthFailed), await plain.ReceiveAsync());
    }

    [Fact]
    public async Task Clients_on_the_wrong_port_are_refused_with_one_line_in_the_log()
    {
        for (var i = 0; i < 2; i++)
            Assert.Null(await Client.ConnectAsync(ports[1], 0, new byte[16]));
        await LoggedAsync("127.0.0.1 was refused. It does not use TLS.");
        for (var i = 0; i < 2; i++)
            await Assert.ThrowsAnyAsync<IOException>(() => ConnectAsync("shop", ports[0]));
        await LoggedAsync("127.0.0.1 uses TLS, but has connected to paxos.zookeeper.address");
        Assert.Equal(2, logged.Count);
    }

    [Fact]
    public async Task A_client_without_a_certificate_of_the_authority_is_refused()
    {
        Assert.Null(await ConnectAsync(null));
        await LoggedAsync("It has no certificate");
        var foreign = CertificateAuthority.Create(Now.AddDays(-1), Now.AddDays(1));
        Assert.Null(await ConnectAsync(foreign.SignClient("shop", Now, Now.AddHours(1)), ports[1]));
        await LoggedAsync("Its certificate (CN=shop) is from another authority");
    }

    private string PathOf(string file) => directory[file];

    private Task LoggedAsync(string words) =>
        cluster.UntilAsync(() => logged.Any(line => line.Contains(words, StringComparison.Ordinal)), $"'{words}' is logged, and not only {string.Join('\n', logged)}");

    private Task<Client?> ConnectAsync(string? name, int? port = null) =>
        ConnectAsync(name is null ? null : Authority.SignClient(name, Now, Now.AddHours(1)), port ?? ports[1]);

    private static async Task<Client?> ConnectAsync(X509Certificate2? own, int port)
    {
        var socket = new TcpClient();
        await socket.ConnectAsync(IPAddress.Loopback, port);
        var stream = new SslStream(socket.GetStream());
        await stream.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "127.0.0.1",
            ClientCertificates = own is null ? [] : [own],
            CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                CustomTrustStore = { Authority.Certificate },
                RevocationMode = X509RevocationMode.NoCheck,
            },
        });
        try
        {
            return await Client.ConnectAsync(stream, 0, new byte[16]);
        }
        catch (IOException)
        {
            // The server has closed the connection before it read the request.
            return null;
        }
    }

    private sealed class Ear(ConcurrentQueue<string> heard) : UntypedActor
    {
        protected override void OnReceive(object message) => heard.Enqueue($"{((LogEvent)message).Message}");
    }
}
