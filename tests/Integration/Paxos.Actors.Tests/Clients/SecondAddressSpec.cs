using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests.Clients;

/// <summary>
/// A client may reach one member at two addresses, such as its IP address from discovery and its host name from another member.
/// Akka.Remote then stops reading the first connection, and tells nobody.
/// </summary>
public sealed class SecondAddressSpec
{
    private static readonly byte[] Blue = "blue"u8.ToArray();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Lost_writes_follow_a_member_to_its_other_address(bool isOwnFirst) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var member = new FakeMember(cluster, "m1");
        var other = member.AddAddress(cluster, "other");
        (member.Leader, member.ReachedAt) = (member.Address, isOwnFirst ? member.Address : other);
        var registers = cluster.StartApp("app", "paxos.client { system = app, contacts = [\"m1:1\"] }").Registers;
        await registers.WriteAsync("probe", Blue);
        member.Clear();
        member.Answer = _ => null;
        var keyed = registers.WriteAsync("keyed", Blue, idempotencyKey: "k");
        var unkeyed = registers.WriteAsync("unkeyed", Blue);
        await cluster.UntilAsync(() => member.Got.Count == 2, "both calls are lost");
        member.Clear();

        (member.Answer, member.ReachedAt) = (FakeMember.Succeed, isOwnFirst ? other : member.Address);

        Assert.True((await keyed).Happened);
        Assert.True((await unkeyed).Happened);
        Assert.Equal(["k", ""], member.Got.Select(call => call.IdempotencyKey));
    });
}
