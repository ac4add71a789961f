using System.Net;
using System.Text;
using Paxos.Actors.Exceptions;

namespace Paxos.Node.Tests.Http;

public sealed class RegisterWatchHttpTests : RegisterServer
{
    private const string Source = "-00000000000000ab";

    [Fact]
    public async Task A_watch_begins_with_what_is_there_and_goes_on()
    {
        await WriteAsync("color", "blue");
        using var stream = await WatchAsync("/v1/registers/color?watch=true");

        Assert.Equal(Frame(1, "reset", "\"Ymx1ZQ==\""), await stream.EventAsync());
        await WriteAsync("other", "x");
        await WriteAsync("color", "red");
        await Registers.DeleteAsync("color");
        Registers.Progress();

        Assert.Equal(Frame(3, "put", "\"cmVk\""), await stream.EventAsync());
        Assert.Equal(Frame(4, "delete", "null"), await stream.EventAsync());
        Assert.Equal($": applied 4|id: 4{Source}", await stream.EventAsync());

        static string Frame(int at, string name, string value) => $"event: {name}|data: "
            + $$"""{"key":"color","version":{{at}},"value":{{value}},"revision":{{at}},"position":"{{at}}{{Source}}"}"""
            + $"|id: {at}{Source}";
    }

    [Fact]
    public async Task A_watch_is_resumed_after_the_last_event_that_was_seen()
    {
        foreach (var key in (string[])["a/1", "a/2", "b", "a/3"])
            await WriteAsync(key, "x");

        using var stream = await WatchAsync("/v1/registers?prefix=a%2F&watch=true", lastEventId: 1);

        Assert.Matches($"^event: put.data: ..key.:.a/2.*id: 2{Source}$", await stream.EventAsync());
        Assert.Matches($"^event: put.data: ..key.:.a/3.*id: 4{Source}$", await stream.EventAsync());
    }

    [Fact]
    public async Task A_watch_from_before_the_history_gets_a_reset()
    {
        await WriteAsync("color", "blue");
        await WriteAsync("color", "red");
        Registers.CompactedThrough = 2;

        using var stream = await WatchAsync("/v1/registers/color?watch=true", lastEventId: 1);

        Assert.Matches($"^event: reset.*id: 2{Source}$", await stream.EventAsync());
    }

    [Fact]
    public async Task A_watch_answers_at_once_where_nothing_happens()
    {
        using var stream = await WatchAsync("/v1/registers/color?watch=true", lastEventId: 0);

        Assert.Equal(1, Registers.Watchers);
    }

    [Theory]
    [InlineData("color?watch=true", "*/*", NotAppliedReason.NoQuorum, 503)]
    [InlineData("color?watch=true", "text/event-stream, application/problem+json", NotAppliedReason.NoQuorum, 503)]
    [InlineData("color?watch=true", "text/event-stream", NotAppliedReason.NoQuorum, 200)]
    [InlineData("color?watch", "text/event-stream", NotAppliedReason.Overloaded, 200)]
    [InlineData("color?watch=true", "text/event-stream", NotAppliedReason.Forbidden, 403)]
    [InlineData("color?watch=false", "text/event-stream", NotAppliedReason.NoQuorum, 503)]
    [InlineData("color", "text/event-stream", NotAppliedReason.NoQuorum, 503)]
    public async Task A_refusal_has_its_status_code_unless_that_would_end_an_EventSource_for_good(
        string target, string accept, NotAppliedReason reason, int status)
    {
        Registers.Failure = new NotAppliedException(reason, "not now");
        Http.DefaultRequestHeaders.Add("Accept", accept);

        using var refused = await Http.GetAsync($"/v1/registers/{target}");

        Assert.Equal(status, (int)refused.StatusCode);
        Assert.Equal(status == 200, refused.Content.Headers.ContentType?.MediaType == "text/event-stream");
        Assert.Contains(status == 200 ? ": not now\n\n" : "not now", await refused.Content.ReadAsStringAsync());
    }

    [Theory]
    [InlineData("-1")]
    [InlineData("4-")]
    [InlineData("4-00000000000000a")]
    [InlineData("4-reset")]
    [InlineData("18446744073709551616")]
    public async Task An_id_that_is_no_position_is_refused(string id)
    {
        Http.DefaultRequestHeaders.Add("Last-Event-ID", id);

        using var refused = await Http.GetAsync("/v1/registers/color?watch=true");

        Assert.Equal(HttpStatusCode.BadRequest, refused.StatusCode);
    }

    [Fact]
    public async Task A_watch_that_can_t_go_on_says_why_and_ends()
    {
        using var stream = await WatchAsync("/v1/registers/color?watch=true", lastEventId: 0);

        Registers.EndWatches(new NotAppliedException(NotAppliedReason.NoQuorum, "no leader\nfor 10 s"));

        Assert.Equal(": no leader for 10 s", await stream.EventAsync());
        Assert.Null(await stream.EventAsync());
    }

    [Fact]
    public async Task A_node_that_has_had_no_leader_for_ten_seconds_closes_the_stream_and_says_why()
    {
        Decisions.HasLeader = true;
        using var stream = await WatchAsync("/v1/registers/color?watch=true", lastEventId: 0);
        Time.Advance(TimeSpan.FromSeconds(60));
        Registers.Progress();
        Assert.StartsWith(": applied 0|", await stream.EventAsync());
        Decisions.HasLeader = false;
        Time.Advance(TimeSpan.FromSeconds(9.9));
        Registers.Progress();
        Assert.StartsWith(": applied 0|", await stream.EventAsync());

        Time.Advance(TimeSpan.FromSeconds(0.1));
        Registers.Progress();

        Assert.StartsWith(": This node has known of no leader for 10 s", await stream.EventAsync());
        Assert.Null(await stream.EventAsync());
    }

    [Fact]
    [Trait("Tier", "ci")]
    public async Task A_stream_without_any_events_ends_too_if_there_is_no_leader()
    {
        Decisions.HasLeader = false;
        using var stream = await WatchAsync("/v1/registers/color?watch=true", lastEventId: 0);

        Time.Advance(TimeSpan.FromSeconds(10));

        Assert.StartsWith(": This node has known of no leader for 10 s", await stream.EventAsync());
        Assert.Null(await stream.EventAsync());
    }

    [Fact]
    public async Task Watches_share_one_status_for_all_events_of_a_second()
    {
        using var first = await WatchAsync("/v1/registers/color?watch=true", lastEventId: 0);
        using var second = await WatchAsync("/v1/registers/color?watch=true", lastEventId: 0);
        Time.Advance(TimeSpan.FromSeconds(1));
        var before = Decisions.StatusReads;

        for (var i = 0; i < 10; i++)
        {
            await WriteAsync("color", $"{i}");
            Assert.Contains("event: put", await first.EventAsync());
            Assert.Contains("event: put", await second.EventAsync());
        }

        Assert.Equal(before + 1, Decisions.StatusReads);
    }

    [Fact]
    [Trait("Tier", "ci")]
    public async Task A_client_that_goes_ends_its_watch()
    {
        var stream = await WatchAsync("/v1/registers/color?watch=true", lastEventId: 0);

        stream.Dispose();

        await Processes.Eventually.HoldsAsync(() => Task.FromResult(Registers.Watchers == 0), () => "the watch goes on");
    }

    [Fact]
    public async Task A_node_that_ends_ends_its_watches()
    {
        using var stream = await WatchAsync("/v1/registers/color?watch=true", lastEventId: 0);

        await Server.DisposeAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(60));

        Assert.Null(await stream.EventAsync());
    }

    private async Task WriteAsync(string key, string value) => await Registers.WriteAsync(key, Encoding.UTF8.GetBytes(value));

    private async Task<EventText> WatchAsync(string target, ulong? lastEventId = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, target);
        if (lastEventId is { } id)
            request.Headers.Add("Last-Event-ID", $"{id}");
        var response = await Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal((HttpStatusCode.OK, "text/event-stream"), (response.StatusCode, response.Content.Headers.ContentType?.MediaType));
        await Registers.WatchedAsync();
        return new EventText(response, new StreamReader(await response.Content.ReadAsStreamAsync()));
    }

    private sealed class EventText(HttpResponseMessage response, StreamReader reader) : IDisposable
    {
        public void Dispose()
        {
            reader.Dispose();
            response.Dispose();
        }

        // Null: the stream has ended.
        public async Task<string?> EventAsync()
        {
            var lines = new List<string>();
            while (await reader.ReadLineAsync().WaitAsync(TimeSpan.FromSeconds(60)) is { } line)
            {
                if (line.Length == 0)
                    return string.Join('|', lines);
                lines.Add(line);
            }
            return null;
        }
    }
}
