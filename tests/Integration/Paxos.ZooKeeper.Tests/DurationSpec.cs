using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Durations;
using Paxos.TestKit.Clusters;
using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Tests;

[Trait("Tier", "nightly")]
public sealed class DurationSpec
{
    public static TheoryData<string> Options => [.. ExtremeDurations.PropertiesOf(typeof(ZooKeeperOptions))];

    [Theory]
    [MemberData(nameof(Options))]
    public async Task An_option_works_or_is_refused_by_name(string option)
    {
        foreach (var value in ExtremeDurations.All)
        {
            var port = FreePorts.Take(1)[0];
            var options = new ZooKeeperOptions { Address = $"127.0.0.1:{port}" };
            typeof(ZooKeeperOptions).GetProperty(option)!.SetValue(options, value);
            try
            {
                await ServeAsync(PaxosSetup.Empty.WithZooKeeper(options), port);
            }
            catch (PaxosConfigurationException e)
            {
                Assert.Contains(option, string.Concat(e.Message.Split('-', '.')), StringComparison.OrdinalIgnoreCase);
            }
        }
    }

    private static async Task ServeAsync(PaxosSetup setup, int port)
    {
        await using var cluster = await PaxosCluster.StartAsync(nodes: 1, setup: setup);
        await cluster["a"].ListeningAsync();
        using var client = await Client.ConnectAsync(cluster, port);
        AclEntry[] access = [new((int)Permissions.Write, AccessRules.World, AccessRules.Anyone)];
        await client.SendAsync(1, RequestType.Create, new CreateRequest("/n", [], access, 0));
        Assert.Equal((1, ErrorCode.Ok), await client.ReceiveAsync());
    }
}
