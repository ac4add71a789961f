using System.Text;
using Paxos.Actors.Users;

namespace Paxos.Node.Tests.Users;

public sealed class UserFormatTests
{
    // All rows but the last have the bytes of release 0.4.0, which stored each permission as a plain prefix.
    [Theory]
    [InlineData("\"\"", "")]
    [InlineData("\"shop/\"", "shop/")]
    [InlineData("\"shop\"", "shop*")]
    [InlineData("\"shop*\"", "shop**")]
    [InlineData("\"shop/*\"", "shop/**")]
    [InlineData("""{"Folder":"shop"}""", "shop")]
    public void A_stored_permission_keeps_its_meaning_and_its_bytes(string stored, string permission)
    {
        var json = $$$"""{"Name":"ann","Before":null,"After":{"Name":"ann","Read":[],"Write":[{{{stored}}}],"Admin":[]}}""";
        var change = new UserChange("ann", null, new User { Name = "ann", Write = [permission] });

        Assert.Equal(change, UserFormat.Changes.Decode(Encoding.UTF8.GetBytes(json)));
        Assert.Equal(json, Encoding.UTF8.GetString(UserFormat.Changes.Encode(change).Span));
    }

    [Theory]
    [InlineData("*", "")]
    [InlineData("shop/*", "shop/")]
    public void A_needless_star_is_dropped(string given, string permission) => Assert.Equal([permission], new User { Read = [given] }.Read);

    [Theory]
    [InlineData("shop", "shop shop/ shop/x shop/x*")]
    [InlineData("shop/", "shop/ shop/x shop/x*")]
    [InlineData("shop*", "shop shop/ shop* shop-payments shop/x shop/x*")]
    public void An_admin_manages_only_users_whose_keys_it_administers(string own, string managed)
    {
        string[] others = ["shop", "shop/", "shop*", "shop-payments", "shop/x", "shop/x*", "sho*", ""];
        var admin = new User { Name = "lead", Admin = [own] };

        Assert.Equal(managed.Split(' '), others.Where(other => admin.RefuseToManage(new User { Read = [other] }) is null));
    }
}
