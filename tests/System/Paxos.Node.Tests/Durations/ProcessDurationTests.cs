using System.Net;
using Paxos.Durations;
using Paxos.Node.Cli;
using Paxos.Node.Hosting;
using Paxos.Node.Tests.Processes;

namespace Paxos.Node.Tests.Durations;

/// <summary>Extreme values of the durations that virtual time does not reach: those of sockets, journals, HTTP and the CLI.</summary>
[Trait("Tier", "nightly")]
public sealed class ProcessDurationTests(CalmCluster cluster) : IClassFixture<CalmCluster>
{
    private static readonly HttpClient Http = new();

    private static readonly string[] RealTimers = ["stop-within", "tls.", "limits.", "circuit-breaker.", "paxos.discovery."];

    public static TheoryData<string, string> Settings => SettingDurationSpec.RowsOf(
        SettingDurationSpec.DurationsIn(NodeFile.Settings(), "paxos").Where(setting => RealTimers.Any(setting.Contains)));

    [Theory]
    [MemberData(nameof(Settings))]
    [InlineData("akka.coordinated-shutdown.phases.paxos-releases.timeout", "365d")]
    public async Task A_setting_works_or_stops_the_start_with_its_name(string setting, string value)
    {
        using var data = new TemporaryDirectory();
        var ports = FreePorts.Take(2);
        var (remoting, http) = ($"127.0.0.1:{ports[0]}", $"127.0.0.1:{ports[1]}");
        await File.WriteAllTextAsync(data["node.conf"], $$"""
            paxos.discovery { method = dns, service-name = "127.0.0.1", port = {{ports[0]}} }
            {{setting}} = {{value}}
            """);
        await using var node = new NodeProcess(
            "node", "--id", "a", "--bind", remoting, "--http", http, "--members", $"a={remoting}", "--bootstrap",
            "--data", data["a"], "--config", data["node.conf"]);
        var exit = node.ExitAsync();

        await Eventually.HoldsAsync(
            async () => exit.IsCompleted || (await CommandLineRun.Of(["set", "key", "value", "--endpoints", http])).ExitCode == 0,
            () => node.Printed);

        if (exit.IsCompleted)
            Assert.True(node.Printed.Contains($"The setting {setting} ", StringComparison.Ordinal), node.Printed);
        else
            Assert.True(await node.SignalAsync("TERM") == 0 && !node.Printed.Contains("Exception", StringComparison.Ordinal), node.Printed);
    }

    [Theory]
    [InlineData("PUT", "registers/key", "ttl")]
    [InlineData("POST", "sessions", "timeout")]
    [InlineData("GET", "decisions/decided", "wait")]
    public async Task A_parameter_works_or_is_refused_by_name(string method, string path, string parameter)
    {
        await ProcessCluster.RunAsync(cluster.Endpoints, "decide", "decided", "value");
        foreach (var value in ExtremeDurations.Texts)
        {
            await ProcessCluster.RunAsync(cluster.Endpoints, "set", "key", "before");
            using var request = new HttpRequestMessage(new HttpMethod(method), $"{cluster.Endpoint("a")}/v1/{path}?{parameter}={value}");
            using var response = await Http.SendAsync(request);
            if (response.IsSuccessStatusCode)
                continue;
            Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
            Assert.Contains(parameter, await response.Content.ReadAsStringAsync());
            Assert.Equal("before", await ProcessCluster.RunAsync(cluster.Endpoints, "get", "key"));
        }
    }

    [Theory]
    [InlineData("set flag value", "ttl")]
    [InlineData("wait decided", "timeout")]
    public async Task A_flag_that_takes_long_durations_works_or_is_refused_by_name(string command, string flag)
    {
        await ProcessCluster.RunAsync(cluster.Endpoints, "decide", "decided", "value");
        foreach (var value in ExtremeDurations.Texts)
        {
            var run = await CommandLineRun.Of([.. command.Split(' '), $"--{flag}={value}", "--endpoints", cluster.Endpoints]);
            Assert.True(run.ExitCode == 0 || run.Error.Contains($"{flag}: ", StringComparison.Ordinal), $"{value}: {run.Error}");
        }
    }

    [Fact]
    public void Every_other_flag_refuses_long_and_negative_durations_by_name()
    {
        var flags = TypedArguments.AllBelow(CommandLine.Root())
            .SelectMany(command => command.Options.Select(option => (Command: command, option.Name, option.ValueType)))
            .Where(flag => ExtremeDurations.IsDuration(flag.ValueType) && flag.Name != "--ttl" && flag.Command.Name != "wait")
            .ToList();

        Assert.NotEmpty(flags);
        foreach (var value in ExtremeDurations.All.Where(value => value != TimeSpan.Zero).Select(ExtremeDurations.Text))
        {
            Assert.All(flags, flag => Assert.Contains(
                flag.Command.Parse([$"{flag.Name}={value}"]).Errors,
                error => error.Message.StartsWith($"{flag.Name}: ", StringComparison.Ordinal)));
        }
    }
}
