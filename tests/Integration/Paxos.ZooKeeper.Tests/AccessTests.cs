using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Tests;

public sealed class AccessTests
{
    private static readonly Credential Ann = new(AccessRules.Digest, "ann:c2VjcmV0");
    private static readonly Credential Bob = new(AccessRules.Digest, "bob:c2VjcmV0");

    private readonly Requests requests = new();

    [Fact]
    public void The_scheme_auth_stands_for_all_users_of_the_caller()
    {
        var own = new AclEntry((int)Permissions.Write, "auth", "ignored");
        Assert.Equal(ErrorCode.InvalidAcl, requests.Create("/n", acl: [own]));
        requests.Credentials = [.. requests.Credentials, Ann, Bob];
        Assert.Equal(ErrorCode.Ok, requests.Create("/n", acl: [own]));
        Assert.Equal([new AclEntry(2, Ann.Scheme, Ann.Id), new AclEntry(2, Bob.Scheme, Bob.Id)], requests.Tree.Find("/n")!.Acl);
    }

    [Fact]
    public void Only_a_user_on_the_list_or_the_super_user_may_change_a_node()
    {
        requests.Create("/n", acl: [new AclEntry((int)Permissions.Write, Ann.Scheme, Ann.Id)]);
        Assert.Equal(ErrorCode.NoAuth, requests.SetData("/n", "1"));
        requests.Credentials = [Bob];
        Assert.Equal(ErrorCode.NoAuth, requests.SetData("/n", "2"));
        requests.Credentials = [Bob, Ann];
        Assert.Equal(ErrorCode.Ok, requests.SetData("/n", "3"));
        Assert.Equal(ErrorCode.NoAuth, requests.SetAcl("/n", AccessRules.OpenToAll));
        requests.Credentials = [Credential.Super];
        Assert.Equal(ErrorCode.Ok, requests.SetAcl("/n", AccessRules.OpenToAll));
    }

    [Fact]
    public void A_delete_needs_a_permission_on_the_parent_only()
    {
        requests.Create("/n");
        requests.Create("/n/secret", acl: [new AclEntry(31, Ann.Scheme, Ann.Id)]);
        Assert.Equal(ErrorCode.Ok, requests.Delete("/n/secret"));
    }

    [Theory]
    [InlineData("10.0.0.9", true)]
    [InlineData("10.0.0.8", false)]
    [InlineData("10.0.0.0/24", true)]
    [InlineData("10.0.1.0/24", false)]
    [InlineData("0.0.0.0/0", true)]
    public void An_address_may_stand_for_a_network(string network, bool isAllowed)
    {
        requests.Create("/n", acl: [new AclEntry((int)Permissions.Write, AccessRules.Ip, network)]);
        Assert.Equal(isAllowed ? ErrorCode.Ok : ErrorCode.NoAuth, requests.SetData("/n", ""));
    }

    [Theory]
    [InlineData("world", "everyone")]
    [InlineData("digest", "a:")]
    [InlineData("digest", "a")]
    [InlineData("ip", "10.0.0.0/33")]
    [InlineData("ip", "localhost")]
    [InlineData("sasl", "ann")]
    [InlineData("x", "y")]
    [InlineData(null, null)]
    public void An_invalid_entry_is_refused(string? scheme, string? id) =>
        Assert.Equal(ErrorCode.InvalidAcl, requests.Create("/n", acl: [.. AccessRules.OpenToAll, new AclEntry(31, scheme, id)]));

    [Fact]
    public void A_list_with_more_than_1000_entries_is_refused()
    {
        requests.Credentials = [Ann, Bob];
        AclEntry[] own = [.. Enumerable.Range(0, 501).Select(permissions => new AclEntry(permissions, "auth", ""))];
        Assert.Equal(ErrorCode.InvalidAcl, requests.Create("/n", acl: own));
        Assert.Equal(ErrorCode.Ok, requests.Create("/n", acl: own[1..]));
        Assert.Equal(1000, requests.Tree.Find("/n")!.Acl.Length);
    }

    [Fact]
    public void Double_entries_are_dropped_and_the_order_stays()
    {
        AclEntry[] acl = [new(1, Bob.Scheme, Bob.Id), new(1, Ann.Scheme, Ann.Id), new(1, Bob.Scheme, Bob.Id)];
        requests.Create("/n", acl: acl);
        Assert.Equal(acl[..2], requests.Tree.Find("/n")!.Acl);
    }
}
