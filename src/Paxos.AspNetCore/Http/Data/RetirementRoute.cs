using Paxos.Actors;
using Paxos.Actors.Reception;
using Paxos.Actors.Users;
using Paxos.Protocol.SingleDecree;
using Paxos.Remoting;

namespace Paxos.AspNetCore.Http;

/// <param name="Retired">False: it was a dry run.</param>
/// <inheritdoc cref="Actors.Decisions.Decision.Retirement"/>
internal sealed record RetirementDocument(string Prefix, string? Below, bool Retired, long Count, string? Newest, string? Refusal);

/// <summary>Serves the deletion of a range of decisions.</summary>
internal sealed class RetirementRoute(Func<IPaxos> paxos, AuditLog audit)
{
    public const string Path = "/v1/decisions";

    public static readonly RequestInputs Inputs = RequestInputs.Query("prefix", "below", "force", "dry-run");

    public async Task<Problem?> RetireAsync(HttpContext context)
    {
        var prefix = RequestTarget.Parameter(context, "prefix")
            ?? throw new ArgumentException("The parameter 'prefix' is missing. Nothing was retired.");
        var (below, isDryRun) = (RequestTarget.Parameter(context, "below"), QueryValues.Flag(context, "dry-run"));
        CallerCheck.Demand(Caller.Of(context)?.User, Access.Admin, prefix, isPrefix: true);
        var call = paxos().RetireDecisionsAsync(prefix, below, QueryValues.Flag(context, "force"), isDryRun, context.RequestAborted);
        var what = UntrustedText.Printable($"retired {new RetiredRange(prefix, below)}", int.MaxValue);
        var found = await (isDryRun ? call : audit.RecordAsync(context, what, call, _ => true));
        var document = new RetirementDocument(prefix, below, Retired: !isDryRun, found.Count, found.Newest, found.Refusal);
        return await DataJson.AnswerAsync(context, document, DataJson.Http.RetirementDocument);
    }
}
