using Paxos.Actors;
using Paxos.Actors.Leases;
using Paxos.Actors.Users;
using Paxos.Coordination;
using Paxos.Remoting;

namespace Paxos.AspNetCore.Http;

/// <param name="Holder">The owner whose claim was ended.</param>
/// <param name="FreeIn">The seconds until the deadline of the claim. The holder's release frees the lock sooner.</param>
internal sealed record EndedDocument(string Holder, double FreeIn);

/// <summary>Serves <c>DELETE /v1/holders</c>, with which an admin ends a lock or a leadership.</summary>
internal sealed class HolderRoute(Func<IPaxos> paxos, AuditLog audit)
{
    public const string Path = "/v1/holders";
    public const string Lock = "lock";
    public const string Election = "election";

    public void Map(IEndpointRouteBuilder app) =>
        Resource.Map(app, Path, Rule.CurrentUser).Delete(EndAsync, RequestInputs.Query(Lock, Election, "token"));

    private async Task<Problem?> EndAsync(HttpContext context)
    {
        var (kind, name, lease) = (RequestTarget.Parameter(context, Lock), RequestTarget.Parameter(context, Election)) switch
        {
            ({ } given, null) => (Lock, given, LeaseNames.OfListed(LeaseNames.Lock, given)),
            (null, { } given) => (Election, given, LeaseNames.OfListed(LeaseNames.Election, given)),
            _ => throw new ArgumentException($"Give either {Lock}=NAME or {Election}=NAME."),
        };
        var token = RegisterInputs.Number("token", RequestTarget.Parameter(context, "token")
            ?? throw new ArgumentException($"The parameter token is missing. GET /v1/{kind}s shows the token of the holder."));
        Caller.Demand(context, Access.Admin, lease);
        if (paxos() is ILeaseSource { Leases: null })
            return Problem.NoLeases();
        var (holder, remainingMs) = await audit.RecordAsync(
            context,
            $"ended the holder of the {kind} '{UntrustedText.Printable(name)}' with token {token}",
            LeaseEnding.EndAsync(paxos(), lease, token, context.RequestAborted),
            answer => answer.Holder.Token == token);
        if (holder.Token == token)
            return await DataJson.AnswerAsync(context, new EndedDocument(holder.Owner, remainingMs / 1000.0), DataJson.Http.EndedDocument);
        var state = holder.Token == 0 ? "has no holder" : $"is held by {holder.Owner} with token {holder.Token}";
        return new Problem(409, Problem.OtherHolder, "No holder has this token", $"The {kind} '{Excerpt.Of(name)}' {state}.");
    }
}
