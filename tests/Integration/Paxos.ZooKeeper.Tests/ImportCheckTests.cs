using Paxos.ZooKeeper.Apache;
using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Tests;

public sealed class ImportCheckTests
{
    private const string Sha1 = "ann:AAAAAAAAAAAAAAAAAAAAAAAAAAA=";
    private const string Sha256 = "ann:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=";

    private static readonly ZooKeeperOptions Generous = new()
    {
        MaxRequestBytes = 2_000_022,
        DigestAlgorithm = "SHA-256",
        SaslUsers = ["bob:secret"],
        SecureAddress = "127.0.0.1:2281",
        MaxSessionTimeout = TimeSpan.FromMinutes(2),
    };

    [Theory]
    [InlineData("digest", Sha1, null, "digest-algorithm (digestAlg) to SHA1")]
    [InlineData("digest", Sha256, "digest-algorithm (digestAlg) to SHA-256", null)]
    [InlineData("sasl", "bob", "sasl-users", null)]
    [InlineData("sasl", "kafka/host@EXAMPLE.COM", "Kerberos", "Kerberos")]
    [InlineData("x509", "CN=shop", "secure-address", null)]
    [InlineData("ip", "10.0.0.0/8", null, null)]
    [InlineData("ip", "::1", "IPv4", "IPv4")]
    [InlineData("own\u001b", "x", "The scheme 'own?'", "The scheme 'own?'")]
    public void An_ACL_is_named_if_it_locks_its_user_out(string scheme, string id, string? byDefault, string? withSettings)
    {
        var stored = Stored(new ZNode("/n", ZNodeKind.Persistent, 0, 1, 1) { Acl = [new AclEntry(31, scheme, id)] });
        AssertWarns(byDefault, stored, new ZooKeeperOptions());
        AssertWarns(withSettings, stored, Generous);
    }

    [Fact]
    public void A_znode_is_named_with_the_limit_that_it_needs()
    {
        var stored = Stored(new ZNode("/n", ZNodeKind.Persistent, 0, 1, 1) { Acl = AccessRules.OpenToAll, Data = new byte[2_000_000] });
        AssertWarns("at least 2000022. This concerns /n.", stored, new ZooKeeperOptions());
        Assert.Contains("paxos.quota-bytes", Assert.Single(ImportCheck.Warnings(stored, ImportTarget.Of(Generous) with { QuotaBytes = 1_000_000 })));
        AssertWarns(null, stored, Generous);
    }

    [Fact]
    public void A_session_timeout_is_named_if_clients_no_longer_get_it()
    {
        var stored = Stored() with { TimeoutsMs = [10_000, 90_000] };
        AssertWarns("max-session-timeout", stored, new ZooKeeperOptions());
        AssertWarns(null, stored, Generous);
    }

    private static void AssertWarns(string? words, StoredEnsemble stored, ZooKeeperOptions options)
    {
        var warnings = ImportCheck.Warnings(stored, ImportTarget.Of(options));
        if (words is null)
            Assert.Empty(warnings);
        else
            Assert.Contains(words, Assert.Single(warnings));
    }

    private static StoredEnsemble Stored(params ZNode[] nodes)
    {
        var tree = new ZNodeTree();
        foreach (var node in nodes)
            tree.Put(node);
        tree.Commit();
        return new StoredEnsemble(tree, Snapshot: null, 0, 0, 0, 0, 0);
    }
}
