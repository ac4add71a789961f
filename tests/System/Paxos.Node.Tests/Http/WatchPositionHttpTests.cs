using System.Text.Json;
using Paxos.Actors.Registers;
using Paxos.Node.Http;
using Paxos.TestKit.Clusters;

namespace Paxos.Node.Tests.Http;

[Trait("Tier", "ci")]
public sealed class WatchPositionHttpTests
{
    private const string Target = "/v1/registers?prefix=&watch=true";

    [Fact]
    public async Task An_EventSource_resumes_inside_a_transaction()
    {
        await using var cluster = await PaxosCluster.StartAsync(nodes: 1);
        var registers = cluster["a"].Registers;
        await using var server = await ServeAsync(registers);
        using var http = new HttpClient { BaseAddress = new Uri(server.Url) };
        using var source = new EventSource(http, Target);
        await source.OpenAsync();
        Assert.Equal("reset ", await ReadAsync(source, 1));
        await registers.TransactAsync(new() { Then = [.. "abc".Select(key => RegisterStep.Put($"{key}", "x"u8.ToArray()))] });
        await registers.WriteAsync("d", "x"u8.ToArray());
        Assert.Equal("put a", await ReadAsync(source, 1));

        await source.OpenAsync();

        Assert.Equal("put b, put c, put d", await ReadAsync(source, 3));
    }

    [Fact]
    public async Task An_EventSource_gets_a_reset_at_another_cluster()
    {
        await using var first = await PaxosCluster.StartAsync(nodes: 1);
        await using var second = await PaxosCluster.StartAsync(nodes: 1, settings: "paxos.cluster = other");
        await first["a"].Registers.WriteAsync("a", "x"u8.ToArray());
        for (var i = 0; i < 20; i++)
            await second["a"].Registers.WriteAsync("b", "x"u8.ToArray());
        var (id, seen) = ("", new List<string>());
        foreach (var cluster in (PaxosCluster[])[first, second])
        {
            await using var server = await ServeAsync(cluster["a"].Registers);
            using var http = new HttpClient { BaseAddress = new Uri(server.Url) };
            using var source = new EventSource(http, Target) { LastEventId = id };
            await source.OpenAsync();
            seen.Add(await ReadAsync(source, 1));
            id = source.LastEventId;
            Assert.False(WatchPosition.Parse(id).IsInReset);
        }

        Assert.Equal(["reset a", "reset b"], seen);
    }

    private static Task<HttpServer> ServeAsync(IRegisterStore registers) => HttpServer.StartAsync(
        new(new HostPort("127.0.0.1", 0), new StandInDecisions { HasLeader = true }, registers, _ => { }));

    private static async Task<string> ReadAsync(EventSource source, int count)
    {
        var events = new List<string>();
        while (events.Count < count)
        {
            var (name, data) = await source.NextAsync();
            events.Add($"{name} {JsonSerializer.Deserialize(data, DataJson.Http.RegisterDocument)!.Key}");
        }
        return string.Join(", ", events);
    }
}
