using Paxos.Actors;
using Paxos.Actors.Leases;
using Paxos.Actors.Reception;
using Paxos.Actors.Users;
using Paxos.Coordination;

namespace Paxos.AspNetCore.Http;

/// <summary>Serves the lists of decisions, locks, leases and elections, page by page.</summary>
internal sealed class ListRoutes(Func<IPaxos> paxos)
{
    private static readonly RequestInputs Paging = RequestInputs.Query("prefix", "after", "limit");
    private static readonly RequestInputs PagingOrName = RequestInputs.Query("prefix", "after", "limit", "name");

    public void Map(IEndpointRouteBuilder app, RetirementRoute retirement)
    {
        Resource.Map(app, RetirementRoute.Path, Rule.Prefix)
            .GetAndHead(DecisionsAsync, Paging)
            .Delete(retirement.RetireAsync, RetirementRoute.Inputs);
        Resource.Map(app, "/v1/locks", Rule.CurrentUser).GetAndHead(context => LeasesAsync(context, LeaseNames.Lock), PagingOrName);
        Resource.Map(app, "/v1/leases", Rule.CurrentUser).GetAndHead(context => LeasesAsync(context, LeaseNames.Lease), PagingOrName);
        Resource.Map(app, "/v1/elections", Rule.CurrentUser).GetAndHead(context => LeasesAsync(context, LeaseNames.Election), PagingOrName);
    }

    private static (string Prefix, string? After, int Limit) PagingOf(HttpContext context) =>
        (RequestTarget.Parameter(context, "prefix") ?? "", RequestTarget.Parameter(context, "after"), RegisterInputs.Limit(context));

    private async Task<Problem?> DecisionsAsync(HttpContext context)
    {
        var (prefix, after, limit) = PagingOf(context);
        var page = await paxos().ListDecisionsAsync(prefix, after, limit, context.RequestAborted);
        RequestMemory.Of(context).Reserve(page.Items.Sum(item => item.Name.Length + item.Value.Length));
        return await DataJson.AnswerAsync(context, page, DataJson.Http.DecisionPage);
    }

    private async Task<Problem?> LeasesAsync(HttpContext context, string kind)
    {
        var (prefix, after, limit) = PagingOf(context);
        var name = RequestTarget.Parameter(context, "name");
        if (name is not null && (prefix.Length > 0 || after is not null))
            return Problem.BadRequest("name selects one item, so leave out prefix and after.");
        CallerCheck.Demand(Caller.Of(context)?.User, Access.Read, kind + (name ?? prefix), isPrefix: name is null);
        if (paxos() is ILeaseSource { Leases: null })
            return Problem.NoLeases();
        var page = await LeaseLists.ListAsync(paxos(), kind, name ?? prefix, after, name is null ? limit : 1, context.RequestAborted);
        // The exact name sorts first. A longer name is dropped, because the user may lack the permission to read it.
        if (name is not null)
            page = new LeasePage([.. page.Items.Where(item => item.Name == name)], Next: null);
        RequestMemory.Of(context).Reserve(page.Items.Sum(item => item.Name.Length + item.Value.Length + item.Waiters.Sum(waiter => waiter.Length)));
        return await DataJson.AnswerAsync(context, page, DataJson.Http.LeasePage);
    }
}
