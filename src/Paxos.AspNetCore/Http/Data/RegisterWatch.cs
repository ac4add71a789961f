using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Paxos.Actors.Registers;

namespace Paxos.AspNetCore.Http;

/// <summary>Sends the changes of registers as server-sent events.</summary>
/// <param name="hasLeader">Without a leader, this node receives no changes.</param>
/// <param name="stopping">Ends the watches, which would otherwise delay the stop of the server.</param>
internal sealed class RegisterWatch(Func<IRegisterStore> registers, Func<bool> hasLeader, TimeProvider time, CancellationToken stopping)
{
    public const string ContentType = "text/event-stream";
    public const string LastEventId = "Last-Event-ID";
    public const string Put = "put";
    public const string Delete = "delete";
    public const string Reset = "reset";

    /// <summary>The comment with the revision up to which the node has applied the log.</summary>
    public const string Applied = "applied ";

    // An election takes less time, so the client should watch another node.
    private static readonly TimeSpan MaxWithoutLeader = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(3);

    public async Task<Problem?> HandleAsync(HttpContext context, string keyOrPrefix, bool isPrefix, bool isLocal)
    {
        var after = After(context.Request);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, stopping);
        var mode = new WatchMode { IsLocal = isLocal, Patience = MaxWithoutLeader };
        var watch = (registers() as ReplicatedRegisters)?.WatchAsync(keyOrPrefix, isPrefix, after, mode, ended.Token)
            ?? registers().WatchAsync(keyOrPrefix, isPrefix, after, ct: ended.Token);
        await using var events = watch.GetAsyncEnumerator(ended.Token);
        var writer = new RegisterEventWriter(context.Response, isPrefix);
        var next = events.MoveNextAsync().AsTask();
        // If the watch is refused at once, the response gets the error's status code. Otherwise the headers do not wait for the first
        // event.
        if (next.IsFaulted)
            await next;
        Streaming.Begin(context.Response, ContentType);
        var led = time.GetTimestamp();
        try
        {
            await context.Response.Body.FlushAsync(ended.Token);
            while (true)
            {
                // A client's watch has no events during an outage, not even for progress.
                while (!next.IsCompleted)
                {
                    await ((Task)next).WaitAsync(CheckInterval, time, CancellationToken.None)
                        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    if (!next.IsCompleted)
                        CheckLeader(mayEnd: true);
                }
                if (!await next)
                    break;
                if (Caller.Of(context)?.Loss() is { } loss)
                {
                    await writer.WriteCommentAsync(loss.Message, ended.Token);
                    break;
                }
                CheckLeader(mayEnd: events.Current.Kind == RegisterEventKind.Progress);
                await writer.WriteAsync(events.Current, ended.Token);
                next = events.MoveNextAsync().AsTask();
                // Events that arrive together are sent together.
                if (!next.IsCompleted)
                    await context.Response.Body.FlushAsync(ended.Token);
            }
        }
        catch (PaxosException e)
        {
            // The status code has been sent, so the reason follows in a comment.
            await writer.WriteCommentAsync(e.Message, ended.Token);
        }
        catch (OperationCanceledException) when (ended.IsCancellationRequested)
        {
            // The client has disconnected, or the node stops.
        }
        finally
        {
            // An iterator cannot be disposed of while MoveNextAsync runs.
            await ended.CancelAsync();
            await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        return null;

        void CheckLeader(bool mayEnd)
        {
            if (hasLeader())
                led = time.GetTimestamp();
            else if (mayEnd && time.GetElapsedTime(led) >= MaxWithoutLeader)
                throw NoLeader();
        }
    }

    private static NotAppliedException NoLeader() => new(
        NotAppliedReason.NoQuorum,
        $"This node has known of no leader for {MaxWithoutLeader.TotalSeconds} s. Resume the watch at another node.");

    private static WatchPosition? After(HttpRequest request)
    {
        var given = request.Headers[LastEventId].ToString();
        if (given.Length == 0)
            return null;
        return WatchPosition.TryParse(given, out var position)
            ? position
            : throw new ArgumentException(
                $"{LastEventId}: '{Excerpt.Of(given)}' is no revision or position. Send the whole id of an event.");
    }
}
