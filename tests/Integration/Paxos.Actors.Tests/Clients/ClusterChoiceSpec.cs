using Paxos.Actors.Exceptions;
using Paxos.Protocol;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests.Clients;

/// <summary>The contacts of a client belong to different clusters.</summary>
public sealed class ClusterChoiceSpec
{
    private static readonly byte[] Blue = "blue"u8.ToArray();

    // p: production, r: its restore, s: staging, n: a restore of production under another name, o: release 0.2.0, -: a dead contact.
    // t: another unrelated cluster, f: a cluster that was founded again under production's name.
    private static readonly Dictionary<char, (string Name, Lineage Lineage)> Kinds = new()
    {
        ['p'] = ("production", new(1, 0)),
        ['r'] = ("production", new(1, 1000)),
        ['n'] = ("trial", new(1, 1000)),
        ['s'] = ("staging", new(2, 0)),
        ['t'] = ("test", new(3, 0)),
        ['f'] = ("production", new(4, 0)),
        ['o'] = ("", new(1, 0)),
    };

    [Fact]
    public Task The_first_answer_does_not_beat_most_contacts() => A_client_chooses("spp", "", 'p', "Correct the contacts");

    [Theory]
    [InlineData("psp", "", 'p', "Correct the contacts")]
    [InlineData("oop", "", 'p', "Upgrade the members")]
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
    public Task An_outage_of_the_client_does_not_lead_to_staging() => A_client_stays_after_its_outage("sppp", "", 6, 10);

    [Theory]
    [InlineData("sppp", "", 1, 10)]
    [InlineData("sppp", "", 3, 1500)]
    [InlineData("sppp", "", 6, 4000)]
    [InlineData("sppp", "", 60, 12_000)]
    [InlineData("nppp", "", 6, 1500)]
    [InlineData("fppp", "production", 6, 1500)]
    [InlineData("sssp", "production", 20, 25_000)]
    [InlineData("sppp", "", 3, 14_000, "akka.remote.retry-gate-closed-for = 10s")]
    [InlineData("sppp", "", 6, 4000, "", 5)]
    [Trait("Tier", "ci")]
    public Task A_client_stays_after_its_outage(
        string contacts, string name, int outageSeconds, int ownDelayMs, string more = "", int flaps = 0) =>
        VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var (members, client) = Start(cluster, contacts, name, more);
        await client.Registers.WriteAsync("color", Blue);
        var own = members.Where(member => member.Name[0] == contacts[^1]).ToList();

        for (var outage = 0; outage <= flaps; outage++)
        {
            cluster.Network.Isolate("app");
            own.ForEach(member => member.Delay = TimeSpan.FromMilliseconds(ownDelayMs));
            await VirtualTime.DelayAsync(TimeSpan.FromSeconds(outageSeconds));
            cluster.Network.Heal();
            await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        }
        await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(ownDelayMs + 2000));
        members.ForEach(member => member.Clear());
        await client.Registers.WriteAsync("color", Blue);

        Assert.Equal([contacts[^1]], members.Where(member => member.Got.Count > 0).Select(member => member.Name[0]).Distinct());
        Assert.False(HasLogged(cluster, "Its sessions and locks end"));
        if (outageSeconds >= 6)
            Assert.True(HasLogged(cluster, "No member of the cluster answers"));
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_client_stays_while_its_members_answer_but_do_not_serve() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var (members, client) = Start(cluster, "sppp", name: "");
        await client.Registers.WriteAsync("color", Blue);

        members[1..].ForEach(member => member.IsServing = false);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(30));

        await Assert.ThrowsAsync<NotAppliedException>(() => client.Registers.WriteAsync("color", Blue));
        Assert.Empty(members[0].Got);
        members[1..].ForEach(member => member.IsServing = true);
        await client.Registers.WriteAsync("color", Blue);
        Assert.False(HasLogged(cluster, "Its sessions and locks end"));
    });

    // The second text says what answers at each contact after the outage.
    [Theory]
    [InlineData("ppp", "rrr", "", 'r', 2)]
    [InlineData("ppp", "sr-", "production", 'r', 2)]
    [InlineData("ppp", "ssr", "", 'r', 2)]
    [InlineData("ppp", "nnn", "", 'n', 2)]
    [InlineData("ppp", "snn", "", 'n', 2)]
    [InlineData("ppp", "ff-", "production", 'f', 15)]
    [InlineData("sppp", "stt-", "", 't', 15)]
    [InlineData("sppp", "s---", "", 's', 15)]
    [InlineData("sppp", "ssn-", "", 'n', 15, "paxos.client.refuse-other-clusters = on")]
    [Trait("Tier", "ci")]
    public Task A_client_whose_cluster_is_gone_chooses_again(
        string before, string after, string name, char chosen, int withinSeconds, string more = "") => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var (members, client) = Start(cluster, before, name, more);
        await client.Registers.WriteAsync("color", Blue);

        cluster.Network.Isolate("app");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(6));
        foreach (var (member, kind) in members.Zip(after))
        {
            member.Clear();
            if (kind == '-')
                await cluster.CrashAsync(member.Name);
            else
                (member.Cluster, member.Lineage) = Kinds[kind];
        }
        cluster.Network.Heal();
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(withinSeconds));
        await client.Registers.WriteAsync("color", Blue);

        Assert.Equal([chosen], after.Where((_, index) => members[index].Got.Count > 0).Distinct());
        Assert.Equal(chosen is not ('r' or 'n'), HasLogged(cluster, "Its sessions and locks end"));
    });

    [Fact]
    public Task Real_members_confirm_their_name() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.cluster = production");

        await cluster.StartApp("right", "paxos.client.cluster = production").Registers.WriteAsync("color", Blue);
        var wrong = cluster.StartApp("wrong", "paxos.client.cluster = staging");

        Assert.Contains("'production'", (await Assert.ThrowsAsync<NotAppliedException>(() => wrong.Registers.ReadAsync("color"))).Message);
    });

    private static bool HasLogged(SimulatedCluster cluster, string part) =>
        cluster.LogOf("app").Any(entry => $"{entry.Message}".Contains(part, StringComparison.Ordinal));

    // The contacts answer in their order.
    private static (List<FakeMember> Members, PaxosClient Client) Start(
        SimulatedCluster cluster, string contacts, string name, string more = "")
    {
        List<FakeMember> members = [];
        foreach (var (index, kind) in contacts.Index().Where(contact => contact.Item != '-'))
        {
            var member = new FakeMember(cluster, $"{kind}{index}") { Delay = TimeSpan.FromMilliseconds(10 * (index + 1)) };
            (member.Cluster, member.Lineage, member.Leader) = (Kinds[kind].Name, Kinds[kind].Lineage, member.Address);
            members.Add(member);
        }
        var addresses = string.Join(", ", contacts.Select((kind, index) => $"\"{(kind == '-' ? 'x' : kind)}{index}:1\""));
        var settings = $"paxos.client {{ system = app, contacts = [{addresses}], cluster = \"{name}\" }}\n{more}";
        return (members, cluster.StartApp("app", settings));
    }
}
