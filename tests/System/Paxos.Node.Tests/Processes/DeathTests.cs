using System.Net;

namespace Paxos.Node.Tests.Processes;

/// <summary>Kills real processes that use real disks. Each test leaves all three nodes running.</summary>
[Collection(OneClusterAtATime.Name)]
public sealed class DeathTests(ProcessCluster cluster) : IClassFixture<ProcessCluster>
{
    [Fact]
    public async Task A_decision_and_a_register_outlive_the_node_that_has_acknowledged_them()
    {
        Assert.Equal("blue", await ProcessCluster.RunAsync(cluster.Endpoint("a"), "decide", "color", "blue"));
        await ProcessCluster.RunAsync(cluster.Endpoint("a"), "set", "lamp", "on");

        await cluster.KillAsync("a");

        Assert.Equal((HttpStatusCode.OK, "blue"), await ProcessCluster.AnsweredAsync(() => cluster.DecideAsync("b", "color", "red")));
        Assert.Equal("on", await ProcessCluster.RunAsync(cluster.Endpoint("c"), "get", "lamp"));
        cluster.Start("a");
        await cluster.ReadyAsync("a");
        Assert.Equal("on", await ProcessCluster.RunAsync(cluster.Endpoint("a"), "get", "lamp"));
    }

    [Fact]
    [Trait("Tier", "ci")]
    public async Task Each_name_has_one_value_for_ever_while_each_node_and_then_all_are_killed()
    {
        await using var clients = new Clients(cluster, "killed");
        await clients.MoreAnswersAsync(20);

        foreach (var id in cluster.Ids)
        {
            await cluster.KillAsync(id);
            await clients.MoreAnswersAsync(20);
            cluster.Start(id);
            await cluster.ReadyAsync(id);
            await clients.MoreAnswersAsync(20);
        }
        await cluster.KillAsync(cluster.Ids);
        cluster.Start(cluster.Ids);
        await cluster.ReadyAsync(cluster.Ids);
        await clients.MoreAnswersAsync(20);
        await clients.StopAsync();

        Assert.True(clients.Failures > 0, "No request felt any of the kills.");
        Assert.Empty(clients.Contradictions);
        await Task.WhenAll(cluster.Ids.Select(async id =>
        {
            foreach (var (name, value) in clients.Told)
                Assert.Equal((HttpStatusCode.OK, value), await ProcessCluster.AnsweredAsync(() => cluster.ReadAsync(id, name)));
        }));
        var (decided, first) = clients.Told.First();
        Assert.Equal((HttpStatusCode.OK, first), await ProcessCluster.AnsweredAsync(() => cluster.DecideAsync("a", decided, "late")));
    }

    [Fact]
    [Trait("Tier", "ci")]
    public async Task Two_of_three_dead_get_a_clear_answer_in_time_and_service_returns_with_one()
    {
        Assert.Equal((HttpStatusCode.OK, "before"), await ProcessCluster.AnsweredAsync(() => cluster.DecideAsync("a", "before", "before")));

        await cluster.KillAsync("b", "c");
        var (code, text) = await cluster.DecideAsync("a", "during", "during");
        var command = await CommandLineRun.Of("decide", "during", "during", "--endpoints", cluster.Endpoints);
        await cluster.StatusCodeAsync("a", "/health/ready", HttpStatusCode.ServiceUnavailable);

        Assert.True(code is HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout, $"{code}: {text}");
        Assert.Equal(3, command.ExitCode);
        Assert.Contains("it is not known what is decided for 'during'", command.Error);
        // A node needs no other node for a result that it knows.
        Assert.Equal((HttpStatusCode.OK, "before"), await ProcessCluster.AnsweredAsync(() => cluster.ReadAsync("a", "before")));

        cluster.Start("c");
        await cluster.ReadyAsync("a", "c");
        var decided = await ProcessCluster.RunAsync(cluster.Endpoints, "decide", "during", "after");
        Assert.Equal((HttpStatusCode.OK, decided), await ProcessCluster.AnsweredAsync(() => cluster.ReadAsync("c", "during")));
        cluster.Start("b");
        await cluster.ReadyAsync("b");
    }
}
