using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Paxos.Actors.Log;
using Paxos.Actors.Registers;
using Paxos.Node.Cli;

namespace Paxos.Node.Tests;

/// <summary>The CLI's watch meets nodes that answer from a script. The ones of 0.4.0 refuse any id but a number.</summary>
public sealed class WatchAcrossReleasesTests
{
    private const string Source = "00000000000000ab";
    private const string Refusal = "400";
    private const string More = ", \"revision\": 5, \"more\": true";

    private static readonly string Filter = $"{WatchSource.FilterOf("", isPrefix: true):x8}";
    private static readonly string Inside = $"4-1-{Filter}-{Source}";
    private static readonly string Transaction = Old("put", "a", More) + Old("put", "b", More) + Old("put", "c", id: 5);

    /// <summary>The start, each expected id with its answer, and the printed keys with their positions.</summary>
    public static TheoryData<string?, string[], string[]> Scripts => new()
    {
        // From this release to 0.4.0 inside a transaction, and back.
        {
            "4",
            ["4", New("put", "a", 5, Inside), Inside, Refusal, "4", Transaction, $"5-{Source}", New("put", "d", 6, $"6-{Source}")],
            [$"a {Inside}", $"b 4-2-{Filter}-{Source}", $"c 5-{Source}", $"d 6-{Source}"]
        },
        // Between two nodes of 0.4.0 inside a transaction.
        {
            "4",
            ["4", Old("put", "a", More), $"4-1-{Filter}-{0:x16}", Refusal, "4", Transaction],
            [$"a 4-1-{Filter}-{0:x16}", $"b 4-2-{Filter}-{0:x16}", "c 5"]
        },
        // Behind a load balancer, a node of this release gets the number.
        {
            "4",
            ["4", New("put", "a", 5, Inside), Inside, Refusal, "4", New("put", "a", 5, Inside) + New("put", "b", 5, $"5-{Source}")],
            [$"a {Inside}", $"b 5-{Source}"]
        },
        // To 0.4.0 inside a reset.
        {
            null,
            ["", New("reset", "a", 5, $"5-reset-{Source}"), $"5-reset-{Source}", Refusal, "", Old("reset", "a", id: 6)],
            [$"a 5-reset-{Source}", $"a 6-{Source}"]
        },
        // A stored position may be from another cluster, and 0.4.0 cannot tell.
        { Inside, [Inside, Refusal, Inside, Refusal, "", Old("reset", "a", id: 9)], ["a 9"] },
        { Inside, [Inside, Refusal, Inside, New("put", "b", 5, $"5-{Source}")], [$"b 5-{Source}"] },
        // Progress moves the position.
        { "4", ["4", ": applied 8\n\n", "8", Old("put", "a", id: 9)], ["a 9"] },
    };

    [Theory]
    [MemberData(nameof(Scripts))]
    public async Task A_watch_has_each_event_once_whichever_release_serves_it(string? from, string[] script, string[] expected)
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
        string[] script = ["4", Old("put", "a", id: 5), "5", refusal, "5", refusal, "5", Old("put", "b", id: 6)];

        var (told, warnings) = await WatchAsync("4", script);

        Assert.Equal(["a 5", "b 6"], told);
        // The second warning is about the end of the last stream.
        Assert.Equal(2, warnings.Length);
    }

    private static string Old(string name, string key, string more = "", int? id = null) =>
        (id is null ? "" : $"id: {id}\n") + $"event: {name}\ndata: {{\"key\": \"{key}\", \"version\": 1, \"value\": \"\"{more}}}\n\n";

    private static string New(string name, string key, int revision, string position) =>
        $"id: {position}\n" + Old(name, key, $", \"revision\": {revision}, \"position\": \"{position}\"")
            .Replace("}", position == Inside ? ", \"more\": true}" : "}", StringComparison.Ordinal);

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
                return new Problem(status, "", "", answer == Refusal ? "Last-Event-ID: 'x' is no revision." : "No.").WriteAsync(context);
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
