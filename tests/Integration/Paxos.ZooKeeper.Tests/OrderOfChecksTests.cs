using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Tests;

/// <summary>If a request is wrong in several ways, clients expect the same error as from Apache's server.</summary>
public sealed class OrderOfChecksTests
{
    private static readonly AclEntry[] ReadOnly = [new((int)Permissions.Read, AccessRules.World, AccessRules.Anyone)];

    private readonly Requests requests = new();

    public OrderOfChecksTests()
    {
        Assert.Equal(ErrorCode.Ok, requests.Create("/n"));
        Assert.Equal(ErrorCode.Ok, requests.Create("/n/child"));
        Assert.Equal(ErrorCode.Ok, requests.Create("/e", flags: 1));
        Assert.Equal(ErrorCode.Ok, requests.Create("/closed", acl: ReadOnly));
    }

    [Fact]
    public void A_create_checks_flags_slash_list_parent_permission_path_and_then_the_node()
    {
        Assert.Equal(ErrorCode.BadArguments, requests.Create("/no/x", flags: 9, acl: []));
        Assert.Equal(ErrorCode.BadArguments, requests.Create("x", acl: []));
        Assert.Equal(ErrorCode.InvalidAcl, requests.Create("/no/x/", acl: []));
        Assert.Equal(ErrorCode.NoNode, requests.Create("/no/x/"));
        Assert.Equal(ErrorCode.NoAuth, requests.Create("/closed/."));
        Assert.Equal(ErrorCode.BadArguments, requests.Create("/n/."));
        Assert.Equal(ErrorCode.NodeExists, requests.Create("/n"));
        Assert.Equal(ErrorCode.NoChildrenForEphemerals, requests.Create("/e/x"));
        Assert.Equal(ErrorCode.NoNode, requests.Create("/e/x/"));
    }

    [Fact]
    public void A_delete_checks_path_parent_permission_node_version_and_then_the_children()
    {
        Assert.Equal(ErrorCode.BadArguments, requests.Delete("n"));
        Assert.Equal(ErrorCode.BadArguments, requests.Delete("/"));
        Assert.Equal(ErrorCode.BadArguments, requests.Delete("/zookeeper/config", 9));
        Assert.Equal(ErrorCode.NoNode, requests.Delete("/no/x"));
        Assert.Equal(ErrorCode.NoAuth, requests.Delete("/closed/x"));
        Assert.Equal(ErrorCode.NoNode, requests.Delete("/n/x"));
        Assert.Equal(ErrorCode.BadVersion, requests.Delete("/n", 9));
        Assert.Equal(ErrorCode.NotEmpty, requests.Delete("/n", 0));
    }

    [Fact]
    public void A_change_of_data_checks_path_node_permission_and_then_the_version()
    {
        Assert.Equal(ErrorCode.BadArguments, requests.SetData("/no/", ""));
        Assert.Equal(ErrorCode.NoNode, requests.SetData("/no", "", 9));
        Assert.Equal(ErrorCode.NoAuth, requests.SetData("/closed", "", 9));
        Assert.Equal(ErrorCode.BadVersion, requests.SetData("/n", "", 9));
    }

    [Fact]
    public void A_change_of_the_access_control_list_checks_the_list_before_the_node()
    {
        Assert.Equal(ErrorCode.BadArguments, requests.SetAcl("/no/", []));
        Assert.Equal(ErrorCode.InvalidAcl, requests.SetAcl("/no", []));
        Assert.Equal(ErrorCode.NoNode, requests.SetAcl("/no", ReadOnly, 9));
        Assert.Equal(ErrorCode.NoAuth, requests.SetAcl("/closed", ReadOnly, 9));
        Assert.Equal(ErrorCode.BadVersion, requests.SetAcl("/n", ReadOnly, 9));
    }

    [Theory]
    [InlineData(0, -1)]
    [InlineData(0, 1000)]
    [InlineData(5, -1)]
    [InlineData(5, 0)]
    [InlineData(6, 1L << 40)]
    public void A_node_needs_a_valid_time_to_live_and_the_flags_for_it(int flags, long ttl) =>
        Assert.Equal(ErrorCode.BadArguments, requests.CreateTtl("/t", flags, ttl));

    [Fact]
    public void A_check_outside_a_multi_is_answered()
    {
        Assert.Equal(ErrorCode.Ok, requests.Send(RequestType.Check, new PathAndVersion("/n", 0)));
        var reply = requests.Result;
        Assert.Equal(requests.Stat("/n"), Stat.Read(ref reply));
        Assert.Equal(ErrorCode.BadVersion, requests.Send(RequestType.Check, new PathAndVersion("/n", 1)));
    }

    [Fact]
    public void A_request_that_ends_too_soon_changes_nothing()
    {
        Assert.Equal(ErrorCode.MarshallingError, requests.Send(RequestType.Create, new PathRequest("/short")));
        Assert.Null(requests.Tree.Find("/short"));
    }
}
