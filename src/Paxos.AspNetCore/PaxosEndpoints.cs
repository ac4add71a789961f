using Akka.Actor;
using Akka.Event;
using Microsoft.AspNetCore.Authorization.Policy;
using Microsoft.Extensions.DependencyInjection;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.AspNetCore.Http;

namespace Paxos.AspNetCore;

/// <summary>Lets the <c>paxos</c> CLI operate the node inside an ASP.NET Core app.</summary>
public static class PaxosEndpoints
{
    internal const string Prefix = "/paxos";

    /// <summary>
    /// Maps the routes of <c>paxos node</c> for the status, the founding, the members, self-healing and backups below <c>/paxos</c>. The
    /// app's services must include its <see cref="ActorSystem"/>, as they do with Akka.Hosting.
    /// </summary>
    /// <param name="policy">
    /// The name of an authorization policy that each request must meet, also with <c>AllowAnonymous</c>. A backup contains all data.
    /// </param>
    /// <exception cref="ArgumentException">The name is empty.</exception>
    /// <exception cref="InvalidOperationException">The app has not called <c>AddAuthorization</c>.</exception>
    public static IEndpointConventionBuilder MapPaxosAdmin(this IEndpointRouteBuilder app, string policy)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(policy);
        var services = app.ServiceProvider;
        if (services.GetService<IServiceProviderIsService>()?.IsService(typeof(IPolicyEvaluator)) == false)
            throw new InvalidOperationException($"MapPaxosAdmin needs the policy '{policy}'. Add it with AddAuthorizationBuilder.");
        var routes = app.MapGroup(Prefix).ExcludeFromDescription();
        new StatusRoutes(() => Node().Status)
        {
            Cluster = () => NodeOrNull()?.Settings.Cluster,
            WhyRestartIsNeeded = () => NodeOrNull()?.WhyRestartIsNeeded,
        }.Map(routes);
        new MemberRoutes(() => Node().Members, () => Node().Status, new AuditLog(line => Log().Info("{0}", line))).Map(routes);
        new BackupRoute((stream, ct) => Node().BackupAsync(stream, ct), (stream, ct) => Node().BackupLastCopyAsync(stream, ct)).Map(routes);
        routes.Map("/v1/{**rest}", Problem.NotFound("An app serves only the status, the members, self-healing and backups.").WriteAsync);
        new PolicyGuard(policy, bug => Log().Error(bug, "A request below {0} has failed.", Prefix)).Apply(routes);
        return routes;

        // Not before a request, because the first use starts the actor system.
        PaxosExtension? NodeOrNull() =>
            services.GetRequiredService<ActorSystem>().TryGetExtension<PaxosExtension>(out var node) ? node : null;

        PaxosExtension Node() => NodeOrNull()
            ?? throw new NotAppliedException(NotAppliedReason.NotMember, "This instance of the app does not run a Paxos node. "
              + "Send the request to an instance that does.");

        ILoggingAdapter Log() => Logging.GetLogger(services.GetRequiredService<ActorSystem>(), typeof(PaxosEndpoints));
    }
}
