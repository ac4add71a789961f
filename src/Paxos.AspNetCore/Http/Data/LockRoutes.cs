using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Leases;
using Paxos.Actors.Users;
using Paxos.Coordination;
using Paxos.Protocol.Leases;

namespace Paxos.AspNetCore.Http;

/// <param name="Token">The fencing token.</param>
/// <param name="Ticket">The caller sends it with each renewal, and with the release.</param>
/// <param name="ValidFor">The seconds for which the caller may act, counted from when it sent the request.</param>
internal sealed record LockDocument(ulong Token, string Ticket, double ValidFor);

/// <param name="Released">False: the secret had no claim with this ticket any more.</param>
internal sealed record ReleasedDocument(bool Released);

/// <summary>Takes, renews and releases locks. Only a caller who holds the lock gets 200 for a POST or a PUT.</summary>
/// <param name="stopping">Ends the waits.</param>
internal sealed class LockRoutes(Func<IPaxos> paxos, TimeProvider time, CancellationToken stopping)
{
    public const string Prefix = "/v1/locks/";

    // A request waits for this fraction of the lock's timeout. The answer is due within a third of it, which leaves time for the network.
    private const double WaitShare = 0.3;

    private static readonly RequestInputs OfTicket = new(["ticket"], [LockInputs.SecretHeader]);

    public void Map(IEndpointRouteBuilder app) => Resource.Map(app, Prefix, Rule.CurrentUser)
        .Post(WithLeases(AcquireAsync), new(["timeout", "wait", "holder"], [LockInputs.SecretHeader]))
        .Put(WithLeases(RenewAsync), OfTicket)
        .Delete(WithLeases(ReleaseAsync), OfTicket);

    private static Task<Problem?> AnswerAsync(HttpContext context, LockTicket ticket, ulong token)
    {
        // The same margin as for a holder in .NET.
        var times = new LockOptions { Timeout = TimeSpan.FromMilliseconds((long)ticket.TimeoutMs) }.Times;
        var document = new LockDocument(token, ticket.ToString(), (times.Timeout - times.Interval).TotalSeconds);
        return DataJson.AnswerAsync(context, document, DataJson.Http.LockDocument);
    }

    private static Problem Lost(string why) =>
        new(410, Problem.LockLost, "The lock is lost", $"{why} Stop the work, and then release the lock.");

    private static Problem NotHeld(int status, string type, string name, LeaseState holder, string advice) => new(
        status,
        type,
        "The lock is not free",
        $"The lock '{Excerpt.Of(name)}' is {(holder.Token == 0 ? "not free yet" : $"held by {holder.Owner}")}. {advice}")
    {
        Holder = holder.Token == 0 ? null : holder.Owner,
    };

    private Handler WithLeases(Handler handler) =>
        context => paxos() is ILeaseSource { Leases: null } ? Task.FromResult<Problem?>(Problem.NoLeases()) : handler(context);

    private SecretClaim ClaimOf(HttpContext context, string label)
    {
        var name = LeaseNames.Of(LeaseNames.Lock, LockInputs.Name(context));
        Caller.Demand(context, Access.Write, name);
        return new SecretClaim(LeaseKeeper.Of(paxos()), name, label, LockInputs.Secret(context));
    }

    private async Task<Problem?> AcquireAsync(HttpContext context)
    {
        var (name, timeout, wait) = (LockInputs.Name(context), LockInputs.Timeout(context), LockInputs.Wait(context));
        var (label, timeoutMs, waits) = (LockInputs.Label(context), (ulong)timeout.TotalMilliseconds, wait > TimeSpan.Zero);
        var claim = ClaimOf(context, label);
        using var share = new CancellationTokenSource(waits ? timeout * WaitShare : Timeout.InfiniteTimeSpan, time);
        using var patience = new CancellationTokenSource(waits ? wait : Timeout.InfiniteTimeSpan, time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(share.Token, context.RequestAborted);
        LeaseAnswer answer;
        try
        {
            answer = await claim.AcquireAsync(timeoutMs, waits, limit.Token);
        }
        catch (OperationCanceledException) when (share.IsCancellationRequested)
        {
            throw new OutcomeUnknownException("The cluster has not answered within a third of the lock's timeout. Repeat the request.");
        }
        if (answer.Ticket == 0)
        {
            return claim.Owns(answer.Holder)
                ? Lost("An admin has ended this claim, or the cluster was restored.") with
                {
                    Ticket = new LockTicket(answer.Holder.Ticket, timeoutMs, label).ToString(),
                }
                : NotHeld(409, Problem.LockTaken, name, answer.Holder, "To join the queue, add wait=true.");
        }
        var ticket = new LockTicket(answer.Ticket, timeoutMs, label);
        var token = answer.Token > 0 ? answer.Token : await WaitAsync(context, claim, answer.Ticket, waits, share.Token, patience.Token);
        return token > 0
            ? await AnswerAsync(context, ticket, token)
            : NotHeld(423, Problem.LockQueued, name, answer.Holder, "You are in the queue. Repeat the request to keep your place.") with
            {
                Ticket = ticket.ToString(),
            };
    }

    // Returns the token, or 0. The caller is in the queue, so no failure may claim that the request had no effect.
    // A user who has lost the permission learns that from the next request.
    private async Task<ulong> WaitAsync(
        HttpContext context, SecretClaim claim, ulong ticket, bool waits, CancellationToken share, CancellationToken patience)
    {
        if (!waits)
            return 0;
        try
        {
            return await Caller.WhileAllowedAsync(context, async allowed =>
            {
                using var any = CancellationTokenSource.CreateLinkedTokenSource(share, patience, stopping, allowed);
                return await claim.WaitAsync(ticket, any.Token);
            });
        }
        catch (Exception e) when (e is OperationCanceledException or PaxosException or BadHttpRequestException)
        {
            return 0;
        }
    }

    private async Task<Problem?> RenewAsync(HttpContext context)
    {
        var ticket = LockInputs.Ticket(context);
        return await ClaimOf(context, ticket.Label).RenewAsync(ticket.Number, context.RequestAborted) is > 0 and var token
            ? await AnswerAsync(context, ticket, token)
            : Lost("This ticket and secret do not hold the lock. It has expired, or was released or ended. A waiter repeats its POST.");
    }

    private async Task<Problem?> ReleaseAsync(HttpContext context)
    {
        var ticket = LockInputs.Ticket(context);
        var released = await ClaimOf(context, ticket.Label).ReleaseAsync(ticket.Number, context.RequestAborted);
        return await DataJson.AnswerAsync(context, new ReleasedDocument(released), DataJson.Http.ReleasedDocument);
    }
}
