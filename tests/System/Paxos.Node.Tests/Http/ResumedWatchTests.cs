using System.Text;
using System.Text.Json;
using Paxos.Actors.Registers;
using Paxos.Node.Http;
using Paxos.TestKit.Clusters;

namespace Paxos.Node.Tests.Http;

[Trait("Tier", "ci")]
public sealed class ResumedWatchTests : RegisterServer
{
    // More events than any stream here has.
    private const int All = 100;

    /// <param name="Events">The connection breaks after so many events.</param>
    /// <param name="IsRemembered">False: the node has forgotten the changes, and sends a reset.</param>
    private readonly record struct Stream(int Events, bool IsRemembered);

    [Fact]
    public async Task A_watch_of_a_prefix_that_is_cut_off_after_any_event_loses_no_key_and_keeps_none_that_is_gone()
    {
        // Three keys exist at first, two are put later, and there is one more event.
        var cuts = Enumerable.Range(0, 7).SelectMany(events => new[] { new Stream(events, true), new Stream(events, false) }).ToList();
        foreach (var first in cuts)
        {
            foreach (var second in cuts)
            {
                // A client that resumed here in the middle of a reset would get only changes, and miss the other registers.
                await WatchAsync(Registers, stream => Registers.CompactedThrough = stream.IsRemembered ? 0 : ulong.MaxValue, first, second, new Stream(All, true));
            }
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task A_watch_that_fell_behind_and_is_cut_off_in_the_reset_loses_no_key(int events)
    {
        var keys = new WatchedKeys();
        using var source = new EventSource(Http, "/v1/registers?prefix=a%2F&watch=true");
        foreach (var key in (string[])["a/1", "a/2", "a/3"])
            await PutAsync(Registers, key, "x");
        await source.OpenAsync();
        await keys.ReadAsync(source, 3);

        Registers.FallBehind();
        await keys.ReadAsync(source, events);
        await Registers.DeleteAsync("a/1");
        await source.OpenAsync();
        await PutAsync(Registers, "a/~", "end");
        await keys.ReadAsync(source, All, until: ("a/~", "end"));

        Assert.Equal(await ThereAsync(Registers, "a/"), keys.Values);
    }

    [Fact]
    public async Task A_watch_of_real_registers_that_is_cut_off_after_any_event_loses_no_key()
    {
        await using var cluster = await PaxosCluster.StartAsync(nodes: 1, settings: "paxos.log.watch-history-events = 1");
        var registers = cluster["a"].Registers;
        await using var server = await HttpServer.StartAsync(
            new(new HostPort("127.0.0.1", 0), new StandInDecisions { HasLeader = true }, registers, _ => { }));
        using var http = new HttpClient { BaseAddress = new Uri(server.Url) };
        for (var events = 0; events < 7; events++)
            await WatchAsync(registers, _ => { }, http, new Stream(events, false), new Stream(events, false), new Stream(All, false));
    }

    private Task WatchAsync(IRegisterStore registers, Action<Stream> prepare, params Stream[] streams) => WatchAsync(registers, prepare, Http, streams);

    private static async Task WatchAsync(IRegisterStore registers, Action<Stream> prepare, HttpClient http, params Stream[] streams)
    {
        var prefix = $"{string.Join('-', streams.Select(stream => $"{stream.Events}{(stream.IsRemembered ? "r" : "")}"))}/";
        foreach (var key in (string[])["0", "1", "2"])
            await PutAsync(registers, prefix + key, "old");
        var keys = new WatchedKeys();
        using var source = new EventSource(http, $"/v1/registers?prefix={Uri.EscapeDataString(prefix)}&watch=true");
        for (var i = 0; i < streams.Length; i++)
        {
            prepare(streams[i]);
            await source.OpenAsync();
            await PutAsync(registers, $"{prefix}new-{i}", "new");
            // The last key under the prefix, and so the last one of a reset.
            await PutAsync(registers, prefix + "~", $"{i}");
            await keys.ReadAsync(source, streams[i].Events, until: (prefix + "~", $"{i}"));
            source.Dispose();
            if (i < streams.Length - 1)
                await registers.DeleteAsync($"{prefix}{i}");
        }
        Assert.Equal(await ThereAsync(registers, prefix), keys.Values);
    }

    private static Task<Written> PutAsync(IRegisterStore registers, string key, string value) => registers.WriteAsync(key, Encoding.UTF8.GetBytes(value));

    private static async Task<SortedDictionary<string, string>> ThereAsync(IRegisterStore registers, string prefix) => new(
        (await registers.RangeAsync(prefix)).Items.ToDictionary(item => item.Key, item => Encoding.UTF8.GetString(item.Value.Span)), StringComparer.Ordinal);

    /// <summary>The keys as a page knows them. A reset with a new revision replaces everything.</summary>
    private sealed class WatchedKeys
    {
        private ulong? resetAt;

        public SortedDictionary<string, string> Values { get; } = new(StringComparer.Ordinal);

        public async Task ReadAsync(EventSource source, int events, (string Key, string Value) until = default)
        {
            for (var i = 0; i < events && (until.Key is null || Values.GetValueOrDefault(until.Key) != until.Value); i++)
            {
                var (name, data) = await source.NextAsync();
                var item = JsonSerializer.Deserialize(data, DataJson.Http.RegisterDocument)!;
                if (name == "reset" && item.Revision != resetAt)
                {
                    Values.Clear();
                    resetAt = item.Revision;
                }
                if (item.Value is { } value)
                    Values[item.Key] = Encoding.UTF8.GetString(value.Span);
                else
                    Values.Remove(item.Key);
            }
        }
    }
}
