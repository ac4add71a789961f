using Akka.Actor;
using Akka.Event;
using Microsoft.Extensions.DependencyInjection;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Settings;
using Paxos.AspNetCore.Http;

namespace Paxos.AspNetCore;

/// <summary>Finds the node or the client of an app. Only a request may use it, because the first use starts the actor system.</summary>
internal sealed class AppPaxos(IServiceProvider services)
{
    public ActorSystem System => field ??= services.GetRequiredService<ActorSystem>();

    public ILoggingAdapter Log => Logging.GetLogger(System, typeof(PaxosEndpoints));

    public PaxosExtension? NodeOrNull => System.TryGetExtension<PaxosExtension>(out var node) ? node : null;

    /// <exception cref="NotAppliedException">The app runs no node.</exception>
    public PaxosExtension Node => NodeOrNull
        ?? throw new NotAppliedException(NotAppliedReason.NotMember, "This instance of the app does not run a Paxos node. "
          + "Send the request to an instance that does.");

    /// <summary>The node or the client through which the app makes its own calls.</summary>
    /// <exception cref="NotAppliedException">The app has neither.</exception>
    public IPaxos Calls => Client ?? (IPaxos)Node;

    /// <summary>Null: the app has neither a node nor a client.</summary>
    public string? Cluster => Client?.Calls.ClusterName ?? NodeOrNull?.Settings.Cluster;

    public bool HasLeader => Client?.Calls.KnowsLeader ?? LeaderCheck.AllGroupsAreLed(Node.Status);

    public HttpLimits Limits => Calls is PaxosClient && NodeOrNull is null
        ? new HttpLimits(System.Settings.Config.WithFallback(PaxosSettings.Defaults()).GetConfig(HttpLimits.Path))
        : Node.Settings.HttpLimits;

    private PaxosClient? Client => PaxosByRole.CallerIn(System) as PaxosClient;

    public void LogBug(Exception bug) => Log.Error(bug, "A request below {0} has failed.", PaxosEndpoints.Prefix);
}
