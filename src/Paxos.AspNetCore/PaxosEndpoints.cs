using Akka.Actor;
using Akka.Event;
using Microsoft.AspNetCore.Authorization.Policy;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Paxos.Actors.AppStart;
using Paxos.Actors.Registers;
using Paxos.AspNetCore.Http;

namespace Paxos.AspNetCore;

/// <summary>Lets the <c>paxos</c> CLI operate the node inside an ASP.NET Core app.</summary>
public static class PaxosEndpoints
{
    internal const string Prefix = "/paxos";
    internal const string Versioned = Prefix + "/v1/";

    /// <summary>
    /// Maps the routes of <c>paxos node</c> for the status, the founding, the members, self-healing, backups and the ending of locks below
    /// <c>/paxos</c>. The app's services must include its <see cref="ActorSystem"/>, as they do with Akka.Hosting.
    /// </summary>
    /// <param name="policy">
    /// The name of an authorization policy that each request must meet, also with <c>AllowAnonymous</c>. A backup contains all data.
    /// </param>
    /// <exception cref="ArgumentException">The name is empty.</exception>
    /// <exception cref="InvalidOperationException">The app has not called <c>AddAuthorization</c>.</exception>
    public static IEndpointConventionBuilder MapPaxosAdmin(this IEndpointRouteBuilder app, string policy)
    {
        var (routes, paxos) = (MapPrefix(app, policy, nameof(MapPaxosAdmin)), new AppPaxos(app.ServiceProvider));
        new StatusRoutes(() => paxos.Node.Status)
        {
            Cluster = () => paxos.NodeOrNull?.Settings.Cluster,
            WhyRestartIsNeeded = () => paxos.NodeOrNull?.WhyRestartIsNeeded,
            WhyAppWaits = () => app.ServiceProvider.GetService<IAppWait>()?.Missing,
        }.Map(routes);
        new MemberRoutes(() => paxos.Node.Members, () => paxos.Node.Status, AuditOf(paxos)).Map(routes);
        new AcceptResultsRoute((machine, ct) => paxos.Node.AcceptResultsAsync(machine, ct), AuditOf(paxos)).Map(routes);
        new HolderRoute(() => paxos.Calls, AuditOf(paxos)).Map(routes);
        new BackupRoute((stream, ct) => paxos.Node.BackupAsync(stream, ct), (stream, ct) => paxos.Node.BackupLastCopyAsync(stream, ct))
            .Map(routes);
        MapOtherPaths(routes);
        new PolicyGuard(policy, paxos.LogBug).Apply(routes);
        return routes;
    }

    /// <summary>
    /// Maps the routes of <c>paxos node</c> for registers, transactions, watches, sessions, decisions, locks and lists below
    /// <c>/paxos</c>. The app may be a member or a client, and its services must include its <see cref="ActorSystem"/>.
    /// </summary>
    /// <param name="policy">
    /// The name of an authorization policy that each request must meet, also with <c>AllowAnonymous</c>. A caller who meets it may read,
    /// change and delete all registers, make and retire all decisions, and take all locks.
    /// </param>
    /// <inheritdoc cref="MapPaxosAdmin" path="/exception"/>
    public static IEndpointConventionBuilder MapPaxosData(this IEndpointRouteBuilder app, string policy)
    {
        var (routes, paxos) = (MapPrefix(app, policy, nameof(MapPaxosData)), new AppPaxos(app.ServiceProvider));
        var time = app.ServiceProvider.GetService<TimeProvider>() ?? TimeProvider.System;
        var stopping = app.ServiceProvider.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        var leaders = new LeaderCheck(() => paxos.HasLeader, time);
        var watch = new RegisterWatch(() => paxos.Calls.Registers, leaders.HasLeader, time, stopping);
        var data = routes.MapGroup("");
        new RegisterRoutes(() => paxos.Calls.Registers, watch).Map(
            data, new MultiKeyRoutes(() => (ReplicatedRegisters)paxos.Calls.Registers, () => (ReplicatedRegisters)paxos.Node.Registers));
        new DecisionRoute(new PaxosDecisions(() => paxos.Calls), time, stopping).Map(data);
        new ListRoutes(() => paxos.Calls).Map(data, new RetirementRoute(() => paxos.Calls, AuditOf(paxos)));
        new LockRoutes(() => paxos.Calls, time, stopping).Map(data);
        new DataRequests(paxos).Apply(data);
        // The CLI probes this path before each command. MapPaxosAdmin has it too, but without the clock that a write needs.
        new StatusRoutes(() => paxos.Node.Status)
        {
            Cluster = () => paxos.Cluster,
            WhyRestartIsNeeded = () => paxos.NodeOrNull?.WhyRestartIsNeeded,
            AddLiveHeaders = RepeatHeaders.AddClock,
        }.MapLive(routes.MapGroup("").WithOrder(-1).WithMetadata(new PolicyGuard.SharedPath()));
        MapOtherPaths(routes).WithOrder(1);
        AppMiddleware.Bypass(routes);
        new PolicyGuard(policy, paxos.LogBug).Apply(routes);
        return routes;
    }

    private static RouteGroupBuilder MapPrefix(IEndpointRouteBuilder app, string policy, string method)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(policy);
        if (app.ServiceProvider.GetService<IServiceProviderIsService>()?.IsService(typeof(IPolicyEvaluator)) == false)
            throw new InvalidOperationException($"{method} needs the policy '{policy}'. Add it with AddAuthorizationBuilder.");
        // Otherwise the RequestGate adds the policy.
        if (app.ServiceProvider.GetService<IAppWait>() is null)
            app.ServiceProvider.GetService<IOptions<OutputCacheOptions>>()?.Value.AddBasePolicy(new NeverCached());
        return app.MapGroup(Prefix).ExcludeFromDescription();
    }

    private static IEndpointConventionBuilder MapOtherPaths(RouteGroupBuilder routes) => routes.Map(
        "/v1/{**rest}",
        Problem.NotFound("An app serves only the status, the members, self-healing, backups and the ending of locks with "
            + "MapPaxosAdmin, and its registers, decisions, locks and lists with MapPaxosData.").WriteAsync);

    private static AuditLog AuditOf(AppPaxos paxos) => new(line => paxos.Log.Info("{0}", line));
}
