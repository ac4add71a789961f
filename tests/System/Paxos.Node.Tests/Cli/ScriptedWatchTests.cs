using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Paxos.Actors.Log;
using Paxos.Actors.Registers;

namespace Paxos.Node.Tests.Cli;

/// <summary>The CLI's watch meets nodes that answer from a script.</summary>
public sealed class ScriptedWatchTests
{
    private const string Source = "00000000000000ab";
    private const string InReset = $"5-reset-{Source}";

    private static readonly string Filter = $"{WatchSource.FilterOf("", isPrefix: true):x8}";
    private static readonly string Inside = $"4-1-{Filter}-{Source}";

    /// <summary>The start, each expected id with its answer, and the printed keys with their positions.</summary>
    public static TheoryData<string?, string[], string[]> Scripts => new()
    {
        // The stream ends inside a transaction.
        { "4", ["4", Event("put", "a", 5, Inside), Inside, Event("put", "b", 5, At(5))], [$"a {Inside}", $"b {At(5)}"] },
        // The stream ends inside a reset.
        { null, ["", Event("reset", "a", 5, InReset), InReset, Event("reset", "a", 6, At(6))], [$"a {InReset}", $"a {At(6)}"] },
        // Progress moves the position.
        { At(4), [At(4), ": applied 8\n\n", At(8), Event("put", "a", 9, At(9))], [$"a {At(9)}"] },
    };

    [Theory]
    [MemberData(nameof(Scripts))]
    public async Task A_watch_has_each_event_once_wherever_a_stream_ends(string? from, string[] script, string[] expected)
    {
        var (told, warnings) = await WatchAsync(from, script);

        Assert.Equal(expected, told);
        Assert.NotEmpty(warnings);
    }

    [Theory]
    [InlineData("429")]
    [InlineData("503")]
    [InlineData("421")]
    [InlineData(": applied 5\n\n: no leader\n\n")]
    public async Task A_watch_outlasts_refusals_and_warns_of_them_once(string refusal)
    {
        string[] script = ["4", Event("put", "a", 5, At(5)), At(5), refusal, At(5), refusal, At(5), Event("put", "b", 6, At(6))];

        var (told, warnings) = await WatchAsync("4", script);

        Assert.Equal([$"a {At(5)}", $"b {At(6)}"], told);
        // The second warning is about the end of the last stream.
        Assert.Equal(2, warnings.Length);
    }

    [Fact]
    public async Task A_node_whose_events_have_no_position_is_reported_as_too_old()
    {
        const string Old = "id: 6\nevent: put\ndata: {\"key\": \"b\", \"version\": 1, \"value\": \"\"}\n\n";

        var (told, warnings) = await WatchAsync("4", ["4", Event("put", "a", 5, At(5)) + Old]);

        Assert.Equal([$"a {At(5)}"], told);
        Assert.Contains("Upgrade the nodes before the CLI", Assert.Single(warnings), StringComparison.Ordinal);
    }

    private static string At(int revision) => $"{revision}-{Source}";

    private static string Event(string name, string key, int revision, string position) =>
        $"id: {position}\nevent: {name}\ndata: {{\"key\": \"{key}\", \"version\": 1, \"value\": \"\", \"revision\": {revision}, "
        + $"\"position\": \"{position}\", \"more\": {(position == Inside ? "true" : "false")}}}\n\n";

    // After the script, the user has lost the permission, which ends the watch.
    private static async Task<(string[] Told, string[] Warnings)> WatchAsync(string? from, string[] script)
    {
        var (ids, told, warnings) = (new ConcurrentQueue<string>(), new List<string>(), new List<string>());
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        await using var server = builder.Build();
        server.Run(context => context.Request.Path == StatusRoutes.Live ? Task.CompletedTask : AnswerAsync(context));
        await server.StartAsync();
        using var node = new NodeClient();
        var streams = new WatchStreams(
            node, "", isPrefix: true, from is null ? null : WatchPosition.Parse(from), e => Add(told, $"{e.Key} {e.Position}"));
        var client = new WatchClient(node, [new Uri(server.Urls.Single())], streams, line => Add(warnings, line));

        var outcome = await client.RunAsync(CancellationToken.None);

        Assert.Equal(ExitCode.Refused, outcome.ExitCode);
        Assert.Equal(script.Where((_, i) => i % 2 == 0), ids.SkipLast(1));
        return ([.. told], [.. warnings]);

        Task AnswerAsync(HttpContext context)
        {
            ids.Enqueue(context.Request.Headers["Last-Event-ID"].ToString());
            var answer = script.ElementAtOrDefault((2 * ids.Count) - 1) ?? "403";
            if (int.TryParse(answer, out var status))
                return new Problem(status, "", "", "No.").WriteAsync(context);
            context.Response.ContentType = "text/event-stream";
            return context.Response.WriteAsync(answer);
        }

        static Task Add(List<string> lines, string line)
        {
            lines.Add(line);
            return Task.CompletedTask;
        }
    }
}
