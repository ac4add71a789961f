using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Actor;
using Google.Protobuf;
using Paxos.Actors.Transport;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Tests.Remoting;

public sealed class NodeCertificateTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UtcNow;
    private static readonly CertificateAuthority Authority = CertificateAuthority.Create(Now.AddDays(-1), Now.AddDays(1));

    [Fact]
    public void A_machine_that_is_called_like_another_node_does_not_make_it_that_node()
    {
        using var certificate = Authority.SignNode(new NodeId("a"), ["b", "b.example.com"], Now, Now.AddHours(1));
        Assert.Null(NodeCertificate.Problem(certificate, new NodeId("a")));
        var problem = NodeCertificate.Problem(certificate, new NodeId("b"));
        Assert.Contains("CN=a is not for node b, but for a", problem, StringComparison.Ordinal);
    }

    [Fact]
    public void A_client_is_no_node()
    {
        using var certificate = Authority.SignClient("a", Now, Now.AddHours(1));
        Assert.Contains("but for no node", NodeCertificate.Problem(certificate, new NodeId("a")), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("a", null)]
    [InlineData("node-1", null)]
    [InlineData("node-1.example.com", null)]
    [InlineData("example", "is not for node example, but for a, node-1.example.com, node-1")]
    public void In_the_certificate_of_another_authority_the_host_names_count(string node, string? problem)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=x", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("a");
        names.AddDnsName("node-1.example.com");
        request.CertificateExtensions.Add(names.Build());
        using var certificate = request.CreateSelfSigned(Now, Now.AddHours(1));
        var found = NodeCertificate.Problem(certificate, new NodeId(node));
        Assert.Equal(problem is null, found is null);
        Assert.Contains(problem ?? "", found ?? "", StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_message_with_two_senders_is_refused()
    {
        var system = ActorSystem.Create("serializing");
        using var certificate = Authority.SignNode(new NodeId("a"), ["a"], Now, Now.AddHours(1));
        var rule = RuleFor(certificate);
        var member = new Member(new NodeId("a"), new Incarnation(1));
        var message = new NodeEnvelope("paxos", GroupId.Default, 1, member, member, "x", new Learn());
        var bytes = new PaxosSerializer((ExtendedActorSystem)system).ToBinary(message);
        Assert.Null(rule.RefuseMessage(PaxosSerializer.Id, "envelope"u8, bytes));

        // A parser of Protocol Buffers would take the sender from the second one.
        var second = new Proto.Envelope { From = new Proto.Member { Id = "b" } }.ToByteArray();
        Assert.Throws<InvalidDataException>(() => rule.RefuseMessage(PaxosSerializer.Id, "envelope"u8, [.. second, .. bytes]));
        await system.Terminate();
    }

    [Fact]
    public void A_sender_cannot_fill_the_log_with_its_name()
    {
        using var certificate = Authority.SignNode(new NodeId("a"), ["a"], Now, Now.AddHours(1));
        var message = new Proto.Envelope { From = new Proto.Member { Id = new string('\n', 1_000_000) } }.ToByteArray();
        var problem = RuleFor(certificate).RefuseMessage(PaxosSerializer.Id, "envelope"u8, message);
        Assert.Equal("it sent a message as node ?, but its certificate CN=a is for a", problem);
    }

    private static NodeRule RuleFor(X509Certificate2 certificate) => new(certificate, (_, _, _) => null);
}
