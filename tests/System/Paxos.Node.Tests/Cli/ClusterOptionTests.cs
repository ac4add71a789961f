using Paxos.Node.Http;
using Paxos.Node.Tests.Http;

namespace Paxos.Node.Tests.Cli;

/// <summary>A command that names its cluster sends nothing to a node of another one.</summary>
public sealed class ClusterOptionTests : IAsyncLifetime
{
    private readonly MemberHttpTests.StandInMembers members = new();
    private readonly StandInDecisions decisions = new();
    private HttpServer server = null!;

    public async Task InitializeAsync() => server = await HttpServer.StartAsync(
        new(new HostPort("127.0.0.1", 0), decisions, new StandInRegisters(), _ => { }) { Members = members });

    public async Task DisposeAsync() => await server.DisposeAsync();

    [Theory]
    [InlineData("decide color blue")]
    [InlineData("set color blue")]
    [InlineData("get --prefix color")]
    [InlineData("status")]
    [InlineData("members")]
    [InlineData("members remove c")]
    [InlineData("leader transfer b")]
    public async Task Only_a_node_that_confirms_the_name_gets_the_request(string command)
    {
        var wrong = await RunAsync(command, "staging");
        Assert.NotEqual(0, wrong.ExitCode);
        Assert.Contains($"belongs to the cluster '{decisions.Status.Cluster}', and not to 'staging'", wrong.Output + wrong.Error);
        Assert.Empty(members.Asked);

        Assert.Equal(0, (await RunAsync(command, decisions.Status.Cluster)).ExitCode);
    }

    [Fact]
    public async Task A_node_refuses_a_request_for_another_cluster_that_comes_without_a_probe()
    {
        using var client = new NodeClient { Cluster = "staging" };

        var answer = await client.DecideAsync(new Uri($"{server.Url}"), "color", "blue"u8.ToArray(), CancellationToken.None);

        Assert.Contains("is for another one", Assert.IsType<Answer.Unreachable>(answer).Detail);
    }

    [Fact]
    public async Task An_empty_name_does_not_turn_the_check_off() =>
        Assert.Contains("is no name of a cluster", (await RunAsync("status", "")).Error);

    private Task<CommandLineRun> RunAsync(string command, string cluster) =>
        CommandLineRun.Of([.. command.Split(' '), "--endpoints", $"{server.Url}", "--cluster", cluster]);
}
