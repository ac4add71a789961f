using Paxos.Actors.Exceptions;
using Paxos.Protocol;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests.Clients;

/// <summary>The contacts of a new client belong to different clusters.</summary>
public sealed class ClusterChoiceSpec
{
    private static readonly byte[] Blue = "blue"u8.ToArray();

    // p: production, r: its restore, s: staging, n: a restore of production under another name, o: release 0.2.0, -: a dead contact.
    private static readonly Dictionary<char, (string Name, Lineage Lineage)> Kinds = new()
    {
        ['p'] = ("production", new(1, 0)),
        ['r'] = ("production", new(1, 1000)),
        ['n'] = ("trial", new(1, 1000)),
        ['s'] = ("staging", new(2, 0)),
        ['o'] = ("", new(1, 0)),
    };

    [Fact]
    public Task The_first_answer_does_not_beat_most_contacts() => A_client_chooses("spp", "", 'p', "Correct the contacts");

    [Theory]
    [InlineData("psp", "", 'p', "Correct the contacts")]
    [InlineData("soo", "", 'o', "Correct the contacts")]
    [InlineData("s-pp", "", 'p', "Correct the contacts")]
    [InlineData("ppr", "", 'r', "Correct the contacts")]
    [InlineData("spr", "", 'r', "Correct the contacts")]
    [InlineData("npp", "", 'p', "Correct the contacts")]
    [InlineData("sp", "", 's', "As many contacts belong to each")]
    [InlineData("ps-", "", 'p', "As many contacts belong to each")]
    [InlineData("ssp", "production", 'p', "belongs to another cluster, 'staging'")]
    [InlineData("nnp", "production", 'p', "belongs to another cluster, 'trial'")]
    [InlineData("oop", "production", 'p', "Upgrade the members")]
    [Trait("Tier", "ci")]
    public Task A_client_chooses(string contacts, string name, char chosen, string logged) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var (members, client) = Start(cluster, contacts, name);

        await client.Registers.WriteAsync("color", Blue);

        Assert.Equal([chosen], members.Where(member => member.Got.Count > 0).Select(member => member.Name[0]).Distinct());
        Assert.Contains(cluster.LogOf("app"), entry => $"{entry.Message}".Contains(logged, StringComparison.Ordinal));
    });

    [Theory]
    [InlineData("ppp", 100)]
    [InlineData("p--", 500)]
    public Task Only_a_dead_contact_delays_the_first_call(string contacts, int virtualMs) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var (members, client) = Start(cluster, contacts, "");

        var write = client.Registers.WriteAsync("color", Blue);
        await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(virtualMs));

        Assert.Single(members.SelectMany(member => member.Got));
        await write;
    });

    [Theory]
    [InlineData("ss", "belongs to another cluster, 'staging'")]
    [InlineData("oo", "Upgrade the members")]
    public Task A_client_with_a_name_never_takes_another_cluster(string contacts, string cause) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var (members, client) = Start(cluster, contacts, "production");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(10));

        var refusal = await Assert.ThrowsAsync<NotAppliedException>(() => client.Registers.WriteAsync("color", Blue));

        Assert.Contains(cause, refusal.Message);
        Assert.All(members, member => Assert.Empty(member.Got));
    });

    [Fact]
    public Task A_client_follows_a_restore_under_another_name_only_when_its_cluster_is_gone() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var (members, client) = Start(cluster, "pn", "");
        await client.Registers.WriteAsync("color", Blue);
        members[0].Leader = "";
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(10));
        await client.Registers.WriteAsync("color", Blue);
        Assert.Empty(members[1].Got);

        await cluster.CrashAsync(members[0].Name);
        await Eventually.SucceedsAsync(() => client.Registers.WriteAsync("color", Blue));

        Assert.NotEmpty(members[1].Got);
    });

    [Fact]
    public Task Real_members_confirm_their_name() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.cluster = production");

        await cluster.StartApp("right", "paxos.client.cluster = production").Registers.WriteAsync("color", Blue);
        var wrong = cluster.StartApp("wrong", "paxos.client.cluster = staging");

        Assert.Contains("'production'", (await Assert.ThrowsAsync<NotAppliedException>(() => wrong.Registers.ReadAsync("color"))).Message);
    });

    // The contacts answer in their order.
    private static (List<FakeMember> Members, PaxosClient Client) Start(SimulatedCluster cluster, string contacts, string name)
    {
        List<FakeMember> members = [];
        foreach (var (index, kind) in contacts.Index().Where(contact => contact.Item != '-'))
        {
            var member = new FakeMember(cluster, $"{kind}{index}") { Delay = TimeSpan.FromMilliseconds(10 * (index + 1)) };
            (member.Cluster, member.Lineage, member.Leader) = (Kinds[kind].Name, Kinds[kind].Lineage, member.Address);
            members.Add(member);
        }
        var addresses = string.Join(", ", contacts.Select((kind, index) => $"\"{(kind == '-' ? 'x' : kind)}{index}:1\""));
        return (members, cluster.StartApp("app", $"paxos.client {{ system = app, contacts = [{addresses}], cluster = \"{name}\" }}"));
    }
}
