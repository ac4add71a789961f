using System.Globalization;
using System.Text.Json;
using Paxos.Actors.Log;
using Paxos.Node.Http;

namespace Paxos.Node.Client;

/// <summary>
/// Watches registers. If a stream ends or becomes silent, the watch resumes at the next node. It neither loses nor repeats events.
/// </summary>
/// <param name="moved">Called with the endpoint and the reason if a stream ends.</param>
internal sealed class WatchClient(
    NodeClient node, IReadOnlyList<Uri> endpoints, string keyOrPrefix, bool isPrefix, ulong? from, Func<WatchReport, Task> tell, Func<Uri, string, Task> moved)
{
    // Three missing progress reports. A node sends one every five seconds (paxos.log.watch-progress).
    private static readonly TimeSpan SilentAfter = TimeSpan.FromSeconds(16);
    private static readonly TimeSpan OpenTimeout = TimeSpan.FromSeconds(7);
    private static readonly TimeSpan BetweenStreams = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan BetweenRounds = TimeSpan.FromSeconds(1);

    private readonly WatchCursor cursor = new(from, isPrefix);
    private bool isServing;

    /// <summary>True: a reset has the node's own copy.</summary>
    public bool IsLocal { get; init; }

    /// <summary>
    /// Runs until it is cancelled, or a node calls the request invalid. If no node serves the watch at the start, returns the reasons.
    /// Later, it waits for a node.
    /// </summary>
    public async Task<Outcome> RunAsync(CancellationToken ct)
    {
        var hasBegun = false;
        var next = endpoints;
        while (true)
        {
            var said = new List<string>();
            var code = ExitCode.Usage;
            isServing = false;
            await foreach (var (endpoint, silent) in SideBySide.AskAsync(next, node.ProbeAsync, ct))
            {
                var failure = silent ?? await FollowAsync(endpoint, ct);
                var detail = (failure as Answer.Unsettled)?.Detail ?? "it sent an unexpected answer";
                if (isServing)
                {
                    await moved(endpoint, detail);
                    next = After(endpoint);
                    break;
                }
                said.Add($"  {endpoint.ToText()}: {detail}");
                if (failure is Answer.Invalid invalid)
                    return new Outcome(invalid.Code, null, endpoint, [said[^1]]);
                if (failure is not Answer.Unreachable)
                    code = ExitCode.Refused;
                await Task.Delay(BetweenStreams, ct);
            }
            hasBegun |= isServing;
            if (!hasBegun)
                return new Outcome(code, null, null, said);
            await Task.Delay(isServing ? BetweenStreams : BetweenRounds, ct);
        }
    }

    private IReadOnlyList<Uri> After(Uri endpoint)
    {
        var count = endpoints.TakeWhile(each => each != endpoint).Count() + 1;
        return [.. endpoints.Skip(count), .. endpoints.Take(count)];
    }

    // Returns why the stream ended, or why the node did not serve it.
    private async Task<Answer> FollowAsync(Uri endpoint, CancellationToken ct)
    {
        using var request = Request(endpoint);
        cursor.Begin();
        using var opening = CancellationTokenSource.CreateLinkedTokenSource(ct);
        opening.CancelAfter(OpenTimeout);
        var (response, failure) = await node.OpenAsync(request, RegisterWatch.ContentType, opening.Token);
        ct.ThrowIfCancellationRequested();
        if (response is null)
            return failure!;
        using (response)
        {
            using var silence = CancellationTokenSource.CreateLinkedTokenSource(ct);
            silence.CancelAfter(SilentAfter);
            try
            {
                using var reader = new StreamReader(await response.Content.ReadAsStreamAsync(silence.Token));
                return await ReadAsync(new EventStream(reader), silence);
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
    }

    private async Task<Answer> ReadAsync(EventStream events, CancellationTokenSource silence)
    {
        var why = "it ended the stream";
        while (await events.NextAsync(silence.Token) is { } item)
        {
            silence.CancelAfter(SilentAfter);
            if (item.Comment is { } comment)
            {
                if (Applied(comment) is { } applied)
                {
                    isServing = true;
                    cursor.Progress(applied);
                }
                else
                {
                    why = comment;
                    // The node has taken the watch, and lacks only a quorum. So the command waits, as it does later on.
                    isServing |= comment.StartsWith(WatchMode.NotCurrent, StringComparison.Ordinal);
                }
                continue;
            }
            // Only the last event of a prefix's reset has an id.
            if (JsonSerializer.Deserialize(item.Data, Json.Http.RegisterDocument) is not { } register || (item.Id ?? register.Revision) is not { } revision)
                return new Answer.Unreachable("the server there is not a paxos node");
            if (item.Event == RegisterWatch.Reset ? !cursor.Reset(revision) : revision == 0)
                return new Answer.Refused("the node is behind");
            isServing = true;
            if (item.Event == RegisterWatch.Reset || cursor.Advance(revision))
                await tell(new WatchReport(item.Event, register.More ? revision - 1 : revision, register.Key, register.Version, register.Value) { More = register.More });
        }
        return new Answer.Refused(why);
    }

    private HttpRequestMessage Request(Uri endpoint)
    {
        var target = isPrefix
            ? $"{RegisterRoutes.All}?prefix={Uri.EscapeDataString(keyOrPrefix)}&watch=true"
            : $"{RegisterClient.PathOf(keyOrPrefix)}?watch=true";
        var request = new HttpRequestMessage(HttpMethod.Get, endpoint.At(IsLocal ? $"{target}&consistency=local" : target));
        if (cursor.After is { } after)
            request.Headers.TryAddWithoutValidation(RegisterWatch.LastEventId, after.ToString(CultureInfo.InvariantCulture));
        return request;
    }

    private static ulong? Applied(string comment) =>
        comment.StartsWith(RegisterWatch.Applied, StringComparison.Ordinal)
        && ulong.TryParse(comment.AsSpan(RegisterWatch.Applied.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var revision)
            ? revision
            : null;
}
