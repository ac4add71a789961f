using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Paxos.Actors.Transport;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.Remoting.Security;
using AkkaCluster = Akka.Cluster.Cluster;
using MemberStatus = Akka.Cluster.MemberStatus;

namespace Paxos.Actors.Tests.Remoting;

[Trait("Tier", "ci")]
public sealed class TlsSpec : IDisposable
{
    // DotNetty's transport trusts only the authorities of the operating system.
    private const string DotNetty = """
        akka.remote.dot-netty.tcp.transport-class = "Akka.Remote.Transport.DotNetty.TcpTransport, Akka.Remote"
        akka.remote.dot-netty.tcp.ssl.suppress-validation = on
        """;

    private const string AcceptBoth = "paxos.tls.accept-both = on";
    private const string ShortTimeout = "paxos.tls.handshake-timeout = 500ms";

    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    private readonly TlsFiles files = new();

    public void Dispose() => files.Dispose();

    [Theory]
    [InlineData("", "")]
    [InlineData(DotNetty, "")]
    [InlineData("", DotNetty)]
    public async Task Messages_of_all_sizes_come_back_with_DotNetty_too(string here, string there)
    {
        await using var one = new Party($"{files.PfxSettings("a")}\n{here}");
        await using var other = new Party($"{(there.Length > 0 ? files.PfxSettings("b") : files.Settings("b"))}\n{there}");
        other.Start("echo", message => message);
        var echo = one.System.ActorSelection($"{other.Address}/user/echo");
        await Party.ReachedAsync(echo);
        int[] sizes = [0, 1, 20_000, 300_000, 1_500_000];
        var answers = await Task.WhenAll(sizes.Select(size => echo.Ask<byte[]>(new byte[size], Bound)));
        Assert.Equal(sizes, answers.Select(answer => answer.Length));
    }

    [Theory]
    [Trait("Tier", "nightly")]
    [InlineData("30d")]
    [InlineData("365d")]
    [InlineData("10675199d")]
    [InlineData("infinite")]
    public async Task A_handshake_succeeds_with_a_very_long_timeout(string timeout)
    {
        var settings = $"paxos.tls.handshake-timeout = {timeout}";
        await using var one = new Party($"{files.Settings("a")}\n{settings}");
        await using var other = new Party($"{files.Settings("b")}\n{settings}");
        other.Start("echo", message => message);
        await Party.ReachedAsync(one.System.ActorSelection($"{other.Address}/user/echo"));
    }

    [Fact]
    public async Task Members_written_as_host_and_port_form_a_cluster_with_DotNetty()
    {
        var ports = FreePorts.Take(2);
        var systems = ((string[])["a", "b"]).Select((id, i) => ActorSystem.Create("paxos", ConfigurationFactory.ParseString($$"""
            {{files.PfxSettings(id)}}
            {{DotNetty}}
            akka { actor.provider = remote, stdout-loglevel = OFF, loggers = [] }
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{ports[i]}} }
            paxos { node = {{id}}, bootstrap = on, data-dir = "{{HoconPath.Of(files.PathOf($"data-{id}"))}}" }
            paxos.members { a.address = "127.0.0.1:{{ports[0]}}", b.address = "127.0.0.1:{{ports[1]}}" }
            """).WithFallback(PaxosExtension.RemotingConfig()))).ToList();
        try
        {
            Assert.Equal("akka.ssl.tcp", ((ExtendedActorSystem)systems[0]).Provider.DefaultAddress.Protocol);
            await Task.WhenAll(systems.Select(system => PaxosExtension.For(system).ReadyAsync())).WaitAsync(Bound);
        }
        finally
        {
            await Task.WhenAll(systems.Select(system => system.Terminate()));
        }
    }

    [Fact]
    public async Task A_certificate_of_another_authority_is_refused_and_both_sides_say_so()
    {
        using var foreign = new TlsFiles();
        await RefusedAsync(foreign.Settings("a"), "is from another authority", "A connection from 127.0.0.1 has failed");
    }

    [Fact]
    public Task An_expired_certificate_is_refused_and_both_sides_say_so() =>
        RefusedAsync(files.Settings("a", untilDays: -1), "right after the TLS handshake", "is valid only from");

    [Fact]
    public Task Plain_text_is_refused_and_both_sides_say_so() =>
        RefusedAsync("", "it uses TLS, but this system does not", "it does not use TLS");

    [Fact]
    public async Task A_port_without_TLS_refuses_it_and_both_sides_say_so()
    {
        await using var one = new Party(files.Settings("a"));
        await using var other = new Party();
        one.System.ActorSelection($"{other.Address.WithProtocol("akka.ssl.tcp")}/user/echo").Tell("there?");
        await LoggedAsync(one, "it ended the connection during the TLS handshake");
        await LoggedAsync(other, "it uses TLS, but this system does not");
    }

    [Fact]
    public async Task A_certificate_speaks_only_for_its_own_node()
    {
        await using var one = new Party(files.Settings("a"));
        await using var other = new Party(files.Settings("c"));
        _ = new AkkaTransport((ExtendedActorSystem)other.System);
        var heard = new ConcurrentQueue<string>();
        other.Start(AkkaTransport.EndpointName, message =>
        {
            if (message is NodeEnvelope envelope)
                heard.Enqueue($"{envelope.From.Id} {envelope.Name}");
            return null;
        });
        var path = $"{other.Address}/user/{AkkaTransport.EndpointName}";
        // With a selection, the message is inside another one.
        ICanTell[] ways = [((ExtendedActorSystem)one.System).Provider.ResolveActorRef(path), one.System.ActorSelection(path)];
        foreach (var (index, way) in ways.Index())
        {
            await HeardAsync(way, $"before {index}");
            way.Tell(From("b", "stolen"), ActorRefs.NoSender);
            await HeardAsync(way, $"after {index}");
        }
        Assert.DoesNotContain("b stolen", heard);
        await LoggedAsync(other, "it sent a message as node b, but its certificate CN=a is for a");

        Task HeardAsync(ICanTell way, string name) => Eventually.HoldsAsync(
            () =>
            {
                way.Tell(From("a", name), ActorRefs.NoSender);
                return heard.Contains($"a {name}");
            },
            () => $"'{name}' is not heard from a, only:\n{string.Join('\n', heard)}");
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task Nobody_gets_the_messages_for_another_node(bool isNode, bool isKnownBefore)
    {
        await using var owner = new Party(files.Settings("b"));
        await using var one = new Party($"{files.Settings("c")}\npaxos.silent-after = 1h");
        one.Start("echo", message => message);
        owner.Start("echo", message => message);
        var transport = new AkkaTransport((ExtendedActorSystem)one.System);
        if (isKnownBefore)
            transport.Reach(new NodeId("b"), $"{owner.Address}", isItsWord: true);

        await using var thief = new Party($"{(isNode ? files.Settings("a") : files.ClientSettings("app"))}\n{WithAddressOf(owner)}");
        if (isKnownBefore)
            thief.System.ActorSelection($"{one.Address}/user/echo").Tell("mine");
        else
            await Party.ReachedAsync(thief.System.ActorSelection($"{one.Address}/user/echo"));
        transport.Reach(new NodeId("b"), $"{owner.Address}", isItsWord: true);

        await LoggedAsync(one, $"it uses the address of node b, but its certificate {(isNode ? "CN=a is for a" : "CN=app is for no node")}");
        await thief.DisposeAsync();
        await Party.ReachedAsync(one.System.ActorSelection($"{owner.Address}/user/echo"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("consensus")]
    public async Task A_node_may_move_to_the_address_of_a_silent_one_and_with_a_cluster_role_so_may_an_app(string role)
    {
        await using var moved = new Party(role is "" ? files.Settings("a") : files.ClientSettings("app"));
        await using var one = new Party($"{files.Settings("c")}\npaxos.silent-after = 1ms\npaxos.cluster-role = \"{role}\"");
        one.Start("echo", message => message);
        new AkkaTransport((ExtendedActorSystem)one.System).Reach(new NodeId("b"), $"{moved.Address}", isItsWord: false);
        await Party.ReachedAsync(moved.System.ActorSelection($"{one.Address}/user/echo"));
    }

    [Theory]
    [InlineData("GET / HTTP/1.1\r\n\r\n", "it does not use TLS")]
    [InlineData("\u0016\u0003\u0001\u0000\u0005hello", "the TLS handshake failed")]
    [InlineData("\u0016\u0003", "the TLS handshake took longer", ShortTimeout)]
    [InlineData("", "the TLS handshake took longer", ShortTimeout)]
    public async Task Bytes_that_are_no_handshake_end_their_connection_and_no_other_and_are_logged_once(
        string bytes, string says, string settings = "")
    {
        await using var one = new Party(files.Settings("a"));
        await using var other = new Party($"{files.Settings("b")}\n{settings}");
        other.Start("echo", message => message);
        var echo = one.System.ActorSelection($"{other.Address}/user/echo");
        await Party.ReachedAsync(echo);

        for (var i = 0; i < 2; i++)
        {
            using var stranger = await ConnectAsync(other);
            await stranger.GetStream().WriteAsync(bytes.Select(character => (byte)character).ToArray());
            await Party.EndsAsync(stranger);
        }
        var line = $"A connection from 127.0.0.1 has failed, because {says}";
        await LoggedAsync(other, line);
        Assert.Equal(7, await echo.Ask<int>(7, Bound));
        Assert.Single(other.Logged, entry => $"{entry.Message}".StartsWith(line, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_renewed_certificate_is_used_for_new_connections_and_a_broken_one_is_not()
    {
        await using var party = new Party(files.Settings("a"));
        using var renewed = files.Sign("a");
        Assert.NotEqual(renewed.Thumbprint, await ThumbprintAsync());

        files.WritePem("a", renewed);
        Assert.Equal(renewed.Thumbprint, await ThumbprintAsync());

        await File.WriteAllTextAsync(files.PathOf("a.pem"), "-----BEGIN CERTIFICATE-----\nhalf");
        Assert.Equal(renewed.Thumbprint, await ThumbprintAsync());
        Assert.Equal(renewed.Thumbprint, await ThumbprintAsync());
        await LoggedAsync(party, "Its earlier content stays in use");
        Assert.Single(party.Logged, entry => entry is Error);

        async Task<string> ThumbprintAsync()
        {
            using var own = files.Sign("b");
            await using var stream = await AuthenticateAsync(party, own);
            return ((X509Certificate2)stream.RemoteCertificate!).Thumbprint;
        }
    }

    [Fact]
    public async Task The_certificate_of_another_node_does_not_replace_the_own_one()
    {
        await using var party = new Party(files.Settings("a"));
        var tls = Tls.Of(party.System)!;
        var own = tls.Certificate.Thumbprint;
        Assert.Null(tls.CheckAsPeer("127.0.0.1", certificate => NodeCertificate.Problem(certificate, new NodeId("a"))));

        using var other = files.Sign("b");
        files.WritePem("a", other);
        Assert.Equal(own, tls.Certificate.Thumbprint);
        await LoggedAsync(party, "is not for node a, but for b");

        using var renewed = files.Sign("a");
        files.WritePem("a", renewed);
        Assert.Equal(renewed.Thumbprint, tls.Certificate.Thumbprint);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Systems_with_secrets_of_an_intermediate_understand_each_other(bool trustsIntermediate)
    {
        var root = CompanyCa.Authority("root");
        var issuing = CompanyCa.Authority("issuing", root);
        await File.WriteAllTextAsync(files.AuthorityFile, CompanyCa.Pem(trustsIntermediate ? issuing : root));
        await using var one = new Party(Secret("a", issuing));
        await using var other = new Party(Secret("b", issuing));
        other.Start("echo", message => message);
        await Party.ReachedAsync(one.System.ActorSelection($"{other.Address}/user/echo"));

        await using var stranger = new Party(Secret("c", CompanyCa.Authority("issuing", CompanyCa.Authority("another root"))));
        stranger.System.ActorSelection($"{other.Address}/user/echo").Tell("there?");
        await LoggedAsync(other, "its certificate (CN=c) is ");

        string Secret(string node, X509Certificate2 issuer)
        {
            var (secret, leaf) = (Directory.CreateDirectory(files.PathOf(node)).FullName, CompanyCa.Leaf(node, issuer));
            File.WriteAllText(Path.Combine(secret, "tls.crt"), CompanyCa.Pem(leaf, issuer));
            File.WriteAllText(Path.Combine(secret, "tls.key"), CompanyCa.Key(leaf));
            return files.SettingsFor(secret);
        }
    }

    [Fact]
    public async Task A_node_whose_certificate_the_others_would_refuse_does_not_start()
    {
        var root = CompanyCa.Authority("root");
        var leaf = CompanyCa.Leaf("a", root, usages: [CompanyCa.Server]);
        await File.WriteAllTextAsync(files.AuthorityFile, CompanyCa.Pem(root));
        files.WritePem("a", leaf);
        var ports = FreePorts.Take(2);
        await using var party = new Party($"""
            {files.SettingsFor(files.PathOf("a.pem"))}
            akka.remote.dot-netty.tcp.port = {ports[0]}
            paxos.node = a
            paxos.members.a.address = "127.0.0.1:{ports[0]}"
            paxos.members.b.address = "127.0.0.1:{ports[1]}"
            """);
        var refusal = Assert.Throws<Exceptions.PaxosConfigurationException>(() => PaxosExtension.For(party.System));
        Assert.Contains("a.pem is not valid for client authentication", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_needs_a_certificate_unless_mutual_authentication_is_off()
    {
        await using var strict = new Party(files.Settings("a"));
        await using var open = new Party($"{files.Settings("b")}\nakka.remote.dot-netty.tcp.ssl.require-mutual-authentication = off");
        await using var refused = await AuthenticateAsync(strict);
        Assert.Equal(0, await refused.ReadAsync(new byte[1]).AsTask().WaitAsync(Bound));
        await LoggedAsync(strict, "it has no certificate");

        await using var accepted = await AuthenticateAsync(open);
        // A frame that is too long.
        await accepted.WriteAsync(new byte[] { 0, 0, 0, 0x40 });
        await LoggedAsync(open, "maximum-frame-size");
    }

    [Fact]
    public async Task Damaged_bytes_end_an_encrypted_connection_and_no_other()
    {
        await using var one = new Party(files.Settings("a"));
        await using var other = new Party(files.Settings("b"));
        other.Start("echo", message => message);
        var echo = one.System.ActorSelection($"{other.Address}/user/echo");
        await Party.ReachedAsync(echo);

        using var client = await ConnectAsync(other);
        using var own = files.Sign("c");
        await using var stream = await AuthenticateAsync(client, own);
        // A record of 32 bytes that were not encrypted.
        await client.GetStream().WriteAsync((byte[])[0x17, 3, 3, 0, 32, .. new byte[32]]);
        await Party.EndsAsync(client);
        Assert.Equal(7, await echo.Ask<int>(7, Bound));
    }

    [Fact]
    public async Task If_host_names_are_checked_the_certificate_must_be_for_the_host()
    {
        await using var one = new Party($"{files.Settings("a")}\nakka.remote.dot-netty.tcp.ssl.validate-certificate-hostname = on");
        await using var right = new Party(files.Settings("b"));
        await using var wrong = new Party(files.Settings("c", host: "elsewhere"));
        right.Start("echo", message => message);
        await Party.ReachedAsync(one.System.ActorSelection($"{right.Address}/user/echo"));
        one.System.ActorSelection($"{wrong.Address}/user/echo").Tell("there?");
        await LoggedAsync(one, "its certificate (CN=c) is not for the host 127.0.0.1");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task While_a_cluster_switches_both_kinds_of_systems_understand_each_other(bool opensTls)
    {
        // The settings of the second step, and of the first one.
        var second = $"{files.Settings("a")}\n{AcceptBoth}";
        var first = $"{files.Settings("b")}\n{AcceptBoth}\nakka.remote.dot-netty.tcp.enable-ssl = off";
        await using var one = new Party(opensTls ? second : first);
        await using var other = new Party(opensTls ? first : second);
        Assert.NotEqual(one.Address.Protocol, other.Address.Protocol);
        other.Start("echo", message => message);
        await Party.ReachedAsync(one.System.ActorSelection($"{other.Address.WithProtocol(one.Address.Protocol)}/user/echo"));
    }

    [Fact]
    public async Task The_certificate_and_its_key_can_be_two_files_in_a_folder()
    {
        // As in a secret that Kubernetes mounts.
        var folder = Directory.CreateDirectory(files.PathOf("secret")).FullName;
        using var certificate = files.Sign("a");
        await File.WriteAllTextAsync(Path.Combine(folder, "tls.crt"), certificate.ExportCertificatePem());
        await File.WriteAllTextAsync(Path.Combine(folder, "tls.key"), certificate.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem());
        await using var one = new Party(files.SettingsFor(folder));
        await using var other = new Party(files.Settings("b"));
        other.Start("echo", message => message);
        await Party.ReachedAsync(one.System.ActorSelection($"{other.Address}/user/echo"));
    }

    [Fact]
    public async Task Members_of_Akka_Cluster_find_each_other_while_only_some_use_TLS()
    {
        const string Settings = $"""
            akka.actor.provider = cluster
            paxos.tls.keep-addresses = on
            {AcceptBoth}
            """;
        await using var one = new Party($"{files.Settings("a")}\n{Settings}");
        await using var other = new Party($"{files.Settings("b")}\n{Settings}\nakka.remote.dot-netty.tcp.enable-ssl = off");
        AkkaCluster.Get(one.System).Join(one.Address);
        AkkaCluster.Get(other.System).Join(one.Address);
        foreach (var cluster in (AkkaCluster[])[AkkaCluster.Get(one.System), AkkaCluster.Get(other.System)])
        {
            await Eventually.HoldsAsync(
                () => cluster.State.Members.Count(member => member.Status == MemberStatus.Up) == 2,
                () => $"{cluster.SelfAddress} knows only {string.Join(", ", cluster.State.Members)}");
        }
    }

    private static string WithAddressOf(Party other) => $"""
        akka.remote.dot-netty.tcp.public-hostname = "{other.Address.Host}"
        akka.remote.dot-netty.tcp.public-port = {other.Address.Port}
        """;

    private static NodeEnvelope From(string node, string name) =>
        new("paxos", GroupId.Default, 1, MemberOf(node), MemberOf("c"), name, new Learn());

    private static Member MemberOf(string node) => new(new NodeId(node), new Incarnation(1));

    private static async Task<TcpClient> ConnectAsync(Party party)
    {
        var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, party.Address.Port!.Value);
        return client;
    }

    private async Task<SslStream> AuthenticateAsync(Party party, X509Certificate2? own = null) =>
        await AuthenticateAsync(await ConnectAsync(party), own);

    private async Task<SslStream> AuthenticateAsync(TcpClient client, X509Certificate2? own)
    {
        var stream = new SslStream(client.GetStream());
        await stream.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "127.0.0.1",
            ClientCertificates = own is null ? [] : [own],
            CertificateChainPolicy = files.Policy,
        });
        return stream;
    }

    private static Task LoggedAsync(Party party, string words) => Eventually.HoldsAsync(
        () => party.Logged.Any(entry => $"{entry.Message}".Contains(words, StringComparison.Ordinal)),
        () => $"'{words}' was not logged, but:\n{string.Join('\n', party.Logged)}");

    // A system that is refused costs the others nothing.
    private async Task RefusedAsync(string settings, string here, string there)
    {
        await using var refused = new Party(settings);
        await using var other = new Party(files.Settings("b"));
        await using var good = new Party(files.Settings("c"));
        other.Start("echo", message => message);
        refused.System.ActorSelection($"{other.Address.WithProtocol(refused.Address.Protocol)}/user/echo").Tell("there?");
        await LoggedAsync(refused, here);
        await LoggedAsync(other, there);
        await Party.ReachedAsync(good.System.ActorSelection($"{other.Address}/user/echo"));
        Assert.False(refused.System.WhenTerminated.IsCompleted);
    }
}
