using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Paxos.Actors.Registers;
using Paxos.Protocol.Log;

namespace Paxos.Cli.Client;

/// <summary>Reads the streams of one watch, each from the position at which the last one ended.</summary>
internal sealed class WatchStreams(NodeClient node, string keyOrPrefix, bool isPrefix, WatchPosition? from, Func<WatchReport, Task> tell)
{
    // Three missing progress reports. A node sends one every five seconds (paxos.log.watch-progress).
    private static readonly TimeSpan SilentAfter = TimeSpan.FromSeconds(16);
    private static readonly TimeSpan OpenTimeout = TimeSpan.FromSeconds(7);

    private WatchCursor cursor = new(from, keyOrPrefix, isPrefix);
    private long openedAt;
    private bool hasServed;

    /// <summary>True: a reset has the node's own copy.</summary>
    public bool IsLocal { get; init; }

    /// <summary>True if a node has sent an event or its progress. The position then belongs to the cluster of the endpoints.</summary>
    public bool HasBegun { get; private set; }

    /// <summary>Returns why the stream has ended or was refused, and whether it has shown that the node follows its cluster.</summary>
    public async Task<(Answer.Unsettled End, bool HasServed)> FollowAsync(Uri endpoint, CancellationToken ct)
    {
        (openedAt, hasServed) = (Stopwatch.GetTimestamp(), false);
        var (response, refusal) = await OpenAsync(endpoint, cursor.Position, ct);
        if (response is null)
            return (refusal as Answer.Unsettled ?? new Answer.Unreachable("it sent an unexpected answer"), false);
        using (response)
            return (await ReadAsync(response, ct), hasServed);
    }

    private async Task<(HttpResponseMessage? Stream, Answer? Failure)> OpenAsync(Uri endpoint, WatchPosition? after, CancellationToken ct)
    {
        var target = isPrefix
            ? $"{RegisterRoutes.All}?prefix={Uri.EscapeDataString(keyOrPrefix)}&watch=true"
            : $"{RegisterClient.PathOf(keyOrPrefix)}?watch=true";
        using var request = new HttpRequestMessage(HttpMethod.Get, endpoint.At(IsLocal ? $"{target}&consistency=local" : target));
        if (after is { } position)
            request.Headers.TryAddWithoutValidation(RegisterWatch.LastEventId, position.ToString());
        using var opening = CancellationTokenSource.CreateLinkedTokenSource(ct);
        opening.CancelAfter(OpenTimeout);
        var opened = await node.OpenAsync(request, RegisterWatch.ContentType, opening.Token);
        ct.ThrowIfCancellationRequested();
        return opened;
    }

    private async Task<Answer.Unsettled> ReadAsync(HttpResponseMessage response, CancellationToken ct)
    {
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(ct);
        try
        {
            using var reader = new StreamReader(await response.Content.ReadAsStreamAsync(ct));
            var (events, why) = (new EventStream(reader), "it ended the stream");
            while (await NextAsync(events, silence) is { } item)
            {
                if (item.Comment is null)
                {
                    if (await TakeAsync(item) is { } failure)
                        return failure;
                }
                else if (Applied(item.Comment) is { } applied)
                {
                    HasBegun = true;
                    cursor.Take(new WatchStep(RegisterEventKind.Progress, applied, keyOrPrefix, IsLast: true));
                    // A node without a leader reports progress too, but ends its stream earlier.
                    hasServed |= Stopwatch.GetElapsedTime(openedAt) > SilentAfter;
                }
                else
                {
                    why = item.Comment;
                }
            }
            return new Answer.Refused(why);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return new Answer.Unknown($"nothing came for {SilentAfter.TotalSeconds} s");
        }
        catch (Exception e) when (e is IOException or HttpRequestException)
        {
            return new Answer.Unknown("the connection broke");
        }
        catch (JsonException e)
        {
            return new Answer.Unreachable($"the server there is not a paxos node ({e.Message})");
        }
    }

    // The time that a slow consumer takes is no silence of the node.
    private static async Task<StreamItem?> NextAsync(EventStream events, CancellationTokenSource silence)
    {
        silence.CancelAfter(SilentAfter);
        var item = await events.NextAsync(silence.Token);
        silence.CancelAfter(Timeout.InfiniteTimeSpan);
        return item;
    }

    // Returns null, or why the stream is of no use.
    private async Task<Answer.Unsettled?> TakeAsync(StreamItem item)
    {
        if (JsonSerializer.Deserialize(item.Data, DataJson.Http.RegisterDocument) is not { Revision: { } revision } register
            || !WatchPosition.TryParse(register.Position, out var position))
        {
            return new Answer.Unreachable(
                $"it is not a paxos node, or runs a release before {LogRules.OldestRelease}. Upgrade the nodes before the CLI");
        }
        cursor = new WatchCursor(position, keyOrPrefix, isPrefix);
        (HasBegun, hasServed) = (true, true);
        await tell(new WatchReport(item.Event, register.More ? revision - 1 : revision, register.Key, register.Version, register.Value)
        {
            More = register.More,
            Position = position.ToString(),
        });
        return null;
    }

    private static ulong? Applied(string comment) =>
        comment.StartsWith(RegisterWatch.Applied, StringComparison.Ordinal)
        && ulong.TryParse(comment.AsSpan(RegisterWatch.Applied.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var revision)
            ? revision
            : null;
}
