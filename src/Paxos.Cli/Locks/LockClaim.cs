using System.Diagnostics;
using Paxos.Coordination;
using Paxos.Protocol.Leases;

namespace Paxos.Cli.Locks;

/// <summary>The claim of this process to a lock. It asks for the lock, renews it, and gives it up when it is disposed.</summary>
internal sealed class LockClaim : IAsyncDisposable
{
    /// <summary>The pause after a request that no node has settled.</summary>
    public static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(100);

    // If the waiter's node hangs, the waiter learns of a grant only after the sum of these two times.
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LongestDelay = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan ReleaseWithin = TimeSpan.FromSeconds(5);

    // A claim that is not held now was probably cut off. It expires by itself.
    private static readonly TimeSpan WithdrawWithin = TimeSpan.FromSeconds(2);

    private readonly Lock gate = new();
    private readonly long start = Stopwatch.GetTimestamp();
    private readonly CancellationTokenSource ending = new();
    private readonly NodeClient node;
    private readonly HedgedRequest hedged;
    private readonly LockClient client;
    private readonly TimeSpan timeout;
    private LeaseHold hold;
    private string? ticket;

    // A request may have made a claim whose ticket this process does not know.
    private bool isInDoubt;

    public LockClaim(NodeClient node, IReadOnlyList<Uri> endpoints, string name, TimeSpan timeout)
    {
        (this.node, this.timeout, Margin) = (node, timeout, new LockOptions { Timeout = timeout }.Times.Interval);
        (hedged, client, hold) = (new HedgedRequest(node, endpoints, Margin), new LockClient(node, name, timeout), NewHold());
    }

    /// <summary>The time from the loss of the lock until another process can get it. It is also the time between two renewals.</summary>
    public TimeSpan Margin { get; }

    public ulong Token => hold.Token;

    /// <summary>Why a node has refused a renewal, or null.</summary>
    public string? Refusal { get; private set; }

    /// <summary>True only if nobody else can hold the lock now. Once it is false, it stays so.</summary>
    public bool IsHeld
    {
        get
        {
            lock (gate)
            {
                if (!hold.IsValidAt(NowMs))
                    hold.End();
                return !hold.HasEnded;
            }
        }
    }

    private ulong NowMs => (ulong)Stopwatch.GetElapsedTime(start).TotalMilliseconds;

    /// <summary>Sends one request for the lock. If <see cref="TryKeep"/> then fails, the next request renews the claim.</summary>
    /// <param name="wait">Zero: the claim does not join the queue. The request may end sooner, so that the next one renews it.</param>
    public async Task<Outcome> AskAsync(TimeSpan wait, CancellationToken ct)
    {
        wait = new[] { wait, Margin, LongestWait }.Min();
        var sentMs = NowMs;
        var outcome = await (ticket is null
            ? EndpointRound.RunAsync(node, hedged.Endpoints, (at, each) => client.AcquireAsync(at, wait, each), wait, isRead: false, ct)
            : AskAgainAsync(wait, ct));
        isInDoubt |= outcome.ExitCode == ExitCode.Unknown;
        if (outcome is not { Answer: { } answer, Endpoint: { } endpoint })
            return outcome;
        hedged.Prefer(endpoint);
        (hold, isInDoubt, ticket) = (NewHold(), false, TicketIn(answer) ?? ticket);
        if (answer is Answer.Document<LockDocument> held)
            hold.OnRenewed(sentMs, held.Content.Token);
        return outcome;
    }

    /// <summary>Begins the renewals, if the last answer has granted the lock with enough time for the first one.</summary>
    public bool TryKeep()
    {
        if (!hold.IsValidAt(NowMs + (ulong)Margin.TotalMilliseconds))
            return false;
        _ = KeepAsync(ticket!, ending.Token);
        return true;
    }

    /// <summary>Prevents the release.</summary>
    public void LeaveToExpire() => ticket = null;

    /// <summary>Tries once to release a claim that an admin has ended before its work began. The next request makes a new claim.</summary>
    public Task ReleaseEndedAsync(CancellationToken ct) => hedged.RunAsync((at, each) => client.ReleaseAsync(at, ticket!, each), ct);

    /// <summary>Releases the lock, or leaves its queue. If no node answers in time, the claim expires.</summary>
    public async ValueTask DisposeAsync()
    {
        using var limit = new CancellationTokenSource(IsHeld || Refusal is not null ? ReleaseWithin : WithdrawWithin);
        await ending.CancelAsync();
        ending.Dispose();
        try
        {
            if (isInDoubt)
                ticket = TicketIn(await SettleAsync((at, each) => client.AcquireAsync(at, TimeSpan.Zero, each), limit.Token)) ?? ticket;
            if (ticket is not null)
                await SettleAsync((at, each) => client.ReleaseAsync(at, ticket, each), limit.Token);
        }
        catch (OperationCanceledException)
        {
            // The cluster ends the claim after its timeout.
        }
    }

    private static string? TicketIn(Answer? answer) =>
        (answer as Answer.Document<LockDocument>)?.Content.Ticket ?? (answer as Answer.Document<Problem>)?.Content.Ticket;

    private LeaseHold NewHold() => new((ulong)timeout.TotalMilliseconds, (ulong)Margin.TotalMilliseconds);

    // If a node hangs, another one must renew the place in the queue before it expires. That one answers at once, and gets the next wait.
    private Task<Outcome> AskAgainAsync(TimeSpan wait, CancellationToken ct)
    {
        var (first, delay) = (hedged.Endpoints[0], Margin < LongestDelay ? Margin : LongestDelay);
        var shortWait = wait > TimeSpan.Zero ? TimeSpan.FromMilliseconds(1) : wait;
        isInDoubt = true;
        return hedged.RunAsync((at, each) => client.AcquireAsync(at, at == first ? wait : shortWait, each), wait + delay, delay, ct);
    }

    // Returns null if a node has refused the request for good.
    private async Task<Answer?> SettleAsync(Func<Uri, CancellationToken, Task<Answer>> ask, CancellationToken ct)
    {
        while (true)
        {
            if (await hedged.RunAsync(ask, ct) is { Endpoint: not null } outcome)
                return outcome.Answer;
            await Task.Delay(RetryAfter, ct);
        }
    }

    // A renewal without an answer does not delay the next one, and its late answer still counts.
    private async Task KeepAsync(string held, CancellationToken ct)
    {
        var dueMs = hold.ValidUntilMs - (ulong)(timeout - (2 * Margin)).TotalMilliseconds;
        var next = Task.Delay(TimeSpan.FromMilliseconds(dueMs - Math.Min(dueMs, NowMs)), ct);
        while (true)
        {
            // The cancellation throws no exception, because the first one in a process would take longer than the release.
            await next.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (ct.IsCancellationRequested || !IsHeld)
                return;
            next = Task.Delay(Margin, ct);
            _ = RenewAsync(held, next, ct);
        }
    }

    private async Task RenewAsync(string held, Task next, CancellationToken ct)
    {
        do
        {
            var sentMs = NowMs;
            var outcome = await hedged.RunAsync((at, each) => client.RenewAsync(at, held, each), ct);
            if (outcome.Endpoint is not null)
            {
                OnAnswer(outcome, sentMs);
                return;
            }
            await Task.Delay(RetryAfter, ct);
        }
        while (!next.IsCompleted);
    }

    private void OnAnswer(Outcome outcome, ulong sentMs)
    {
        lock (gate)
        {
            if (outcome.Answer is Answer.Document<LockDocument> renewed)
            {
                hold.OnRenewed(sentMs, renewed.Content.Token);
                return;
            }
            hold.End();
            Refusal ??= outcome.Answer is null ? string.Concat(outcome.Said).Trim() : "An admin has ended it, or it has expired.";
        }
    }
}
