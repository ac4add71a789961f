using Paxos.Actors.Exceptions;
using Paxos.Protocol;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests.Clients;

/// <summary>The contacts of a client belong to different clusters.</summary>
public sealed class ClusterChoiceSpec
{
    private static readonly byte[] Blue = "blue"u8.ToArray();

    // p: production, r: its restore, s: staging, n: a restore of production under another name, o: an old release, -: a dead contact.
    // f: an unrelated cluster with production's name. A member with a capital letter knows no leader.
    private static readonly Dictionary<char, (string Name, Lineage Lineage)> Kinds = new()
    {
        ['p'] = ("paxos", new(1, 0)),
        ['r'] = ("paxos", new(1, 1000)),
        ['n'] = ("trial", new(1, 1000)),
        ['s'] = ("staging", new(2, 0)),
        ['f'] = ("paxos", new(4, 0)),
        ['o'] = ("paxos", new(1, 0)),
    };

    [Fact]
    public Task Without_a_name_a_client_uses_only_a_cluster_with_the_default_name() =>
        A_client_chooses("ssp", "", 'p', "belongs to another cluster, 'staging'");

    [Theory]
    [InlineData("pps", "paxos.client.cluster = staging", 's', "belongs to another cluster, 'paxos'")]
    [InlineData("pps", "paxos.cluster = staging", 's', "This app's cluster is 'staging'")]
    [InlineData("nnp", "", 'p', "belongs to another cluster, 'trial'")]
    [InlineData("oop", "", 'p', "Upgrade the members")]
    [InlineData("ppr", "", 'r', "a restore has replaced its cluster")]
    [InlineData("pp-R", "", 'R', "a restore has replaced its cluster")]
    [InlineData("FFp", "", 'p', "also named 'paxos'")]
    [InlineData("F-Pp", "", 'p', "also named 'paxos'")]
    [Trait("Tier", "ci")]
    public Task A_client_chooses(string contacts, string more, char chosen, string logged) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var (members, client) = Start(cluster, contacts, more);

        await client.Registers.WriteAsync("color", Blue);

        Assert.Equal([char.ToLowerInvariant(chosen)], Called(members));
        Assert.True(HasLogged(cluster, logged));
    });

    [Fact]
    public Task Most_contacts_do_not_decide_between_two_clusters_of_one_name() => A_client_refuses_to_guess("ppf", "p0:1, p1:1", "f2:1");

    [Theory]
    [InlineData("fpp", "f0:1", "p1:1, p2:1")]
    [InlineData("p-f", "p0:1", "f2:1")]
    [InlineData("PF", "p0:1", "f1:1")]
    [InlineData("pRf", "r1:1", "f2:1")]
    [InlineData("ppf", "p0:1, p1:1", "f2:1", 1500)]
    [Trait("Tier", "ci")]
    public Task A_client_refuses_to_guess(string contacts, string one, string other, int lastMs = 30) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var (members, client) = Start(cluster, contacts);
        members[^1].Delay = TimeSpan.FromMilliseconds(lastMs);

        var refusal = await Assert.ThrowsAsync<NotAppliedException>(() => client.Registers.WriteAsync("color", Blue));

        Assert.All([$"one at {one}", $"one at {other}"], place => Assert.Contains(place, refusal.Message));
        Assert.Contains("2 unrelated clusters named 'paxos'", client.Calls.Missing);
        Assert.True(HasLogged(cluster, "2 unrelated clusters"));
        Assert.Empty(Called(members));
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_conflict_outlasts_an_election_and_an_outage_and_ends_with_the_other_cluster() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var (members, client) = Start(cluster, "fp");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));

        members[1].Leader = "";
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        members[1].Leader = members[1].Address;
        cluster.Network.Isolate("app");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(6));
        members[1].Delay = TimeSpan.FromMilliseconds(300);
        cluster.Network.Heal();
        await Assert.ThrowsAsync<NotAppliedException>(() => client.Registers.WriteAsync("color", Blue));
        await cluster.CrashAsync(members[0].Name);
        await client.Registers.WriteAsync("color", Blue);

        Assert.Equal(['p'], Called(members));
    });

    [Theory]
    [InlineData("ppp", 100)]
    [InlineData("p--", 500)]
    public Task Only_a_dead_contact_delays_the_first_call(string contacts, int virtualMs) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var (members, client) = Start(cluster, contacts);

        var write = client.Registers.WriteAsync("color", Blue);
        await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(virtualMs));

        Assert.Single(members.SelectMany(member => member.Got));
        await write;
    });

    // A connection across a cut neither opens nor fails until its timeout of 3 s.
    [Theory]
    [InlineData("2s", 2000)]
    [InlineData("5s", 3000)]
    public Task A_client_waits_for_a_contact_while_it_connects(string silentAfter, int virtualMs) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var (members, client) = Start(cluster, "fp", $"paxos.client.silent-after = {silentAfter}");
        cluster.Network.Isolate(members[1].Name);

        var write = client.Registers.WriteAsync("color", Blue);
        await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(virtualMs - 100));
        Assert.Empty(Called(members));
        await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(500));

        Assert.Equal(['f'], Called(members));
        Assert.Equal(0, members[1].Pings);
        await write;
    });

    [Theory]
    [InlineData("ss", "belongs to another cluster, 'staging', and is ignored. This app's cluster is 'paxos'")]
    [InlineData("oo", "Upgrade the members")]
    public Task A_client_takes_no_cluster_of_another_name(string contacts, string cause) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var (members, client) = Start(cluster, contacts);

        var refusal = await Assert.ThrowsAsync<NotAppliedException>(() => client.Registers.WriteAsync("color", Blue));

        Assert.Contains(cause, refusal.Message);
        Assert.Empty(Called(members));
    });

    // The text says what answers at each contact after the outage.
    [Theory]
    [InlineData("ppp", 'p')]
    [InlineData("rrr", 'r')]
    [InlineData("sr-", 'r')]
    [InlineData("ffr", 'r')]
    [InlineData("ffp", 'p')]
    [Trait("Tier", "ci")]
    public Task A_running_client_goes_on_with_its_cluster_or_a_restore(string after, char chosen) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var (members, client) = await ExchangeAsync(cluster, after);

        await client.Registers.WriteAsync("color", Blue);

        Assert.Equal([chosen], after.Where((_, index) => members[index].Got.Count > 0).Distinct());
    });

    [Theory]
    [InlineData("fff", "restart the app")]
    [InlineData("f--", "restart the app")]
    [InlineData("nnn", "'trial'")]
    [InlineData("sss", "'staging'")]
    [Trait("Tier", "ci")]
    public Task A_running_client_takes_no_other_cluster(string after, string cause) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var (members, client) = await ExchangeAsync(cluster, after);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(30));

        var refusal = await Assert.ThrowsAsync<NotAppliedException>(() => client.Registers.WriteAsync("color", Blue));

        Assert.Contains(cause, refusal.Message);
        Assert.Empty(Called(members));
    });

    [Fact]
    public Task A_client_that_hears_of_a_restore_does_not_return_to_the_replaced_cluster() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var (members, client) = Start(cluster, "pp");
        await client.Registers.WriteAsync("color", Blue);
        members.ForEach(member => (member.Leader, member.Lineage) = ("", member.Got.Count > 0 ? member.Lineage : Kinds['r'].Lineage));
        members.ForEach(member => member.Clear());

        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        await client.Registers.WriteAsync("color", Blue);

        Assert.Equal(Kinds['r'].Lineage, Assert.Single(members, member => member.Got.Count > 0).Lineage);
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

    private static IEnumerable<char> Called(List<FakeMember> members) =>
        members.Where(member => member.Got.Count > 0).Select(member => member.Name[0]).Distinct();

    private static async Task<(List<FakeMember> Members, PaxosClient Client)> ExchangeAsync(SimulatedCluster cluster, string after)
    {
        var (members, client) = Start(cluster, "ppp");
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
        return (members, client);
    }

    // The contacts answer in their order.
    private static (List<FakeMember> Members, PaxosClient Client) Start(SimulatedCluster cluster, string contacts, string more = "")
    {
        List<FakeMember> members = [];
        var kinds = contacts.ToLowerInvariant();
        foreach (var (index, kind) in kinds.Index().Where(contact => contact.Item != '-'))
        {
            var member = new FakeMember(cluster, $"{kind}{index}") { Delay = TimeSpan.FromMilliseconds(10 * (index + 1)) };
            (member.Cluster, member.Lineage) = Kinds[kind];
            member.Rules -= kind == 'o' ? 1UL : 0;
            member.Leader = char.IsLower(contacts[index]) ? member.Address : "";
            members.Add(member);
        }
        var addresses = string.Join(", ", kinds.Select((kind, index) => $"\"{(kind == '-' ? 'x' : kind)}{index}:1\""));
        return (members, cluster.StartApp("app", $"paxos.client {{ system = app, contacts = [{addresses}] }}\n{more}"));
    }
}
