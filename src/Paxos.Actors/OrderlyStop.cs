using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Paxos.Actors.Clients;
using Paxos.Actors.ClientWire;
using Paxos.Actors.Members;
using Paxos.Actors.Platforms;
using Paxos.Actors.State;
using Paxos.Actors.Transport;
using Paxos.Remoting;

namespace Paxos.Actors;

/// <summary>Runs the phases of the coordinated shutdown that remoting.conf defines.</summary>
/// <remarks>
/// Invariant: a node or a client serves until the app has stopped, and releases only what the app has disposed. Without these phases,
/// Akka.NET stops the actors of Paxos and those of the app at the same time.
/// </remarks>
internal sealed class OrderlyStop : IExtension
{
    public const string LaterServices = "paxos-later-services";
    public const string EarlierServices = "paxos-earlier-services";

    private const string AppActors = "paxos-app-actors";
    private const string Releases = "paxos-releases";

    private static readonly string[] OwnActors = [AkkaTransport.EndpointName, CallContract.Receptionist, ClientCalls.ActorName];

    private readonly ExtendedActorSystem system;
    private readonly TaskCompletionSource downed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private OrderlyStop(ExtendedActorSystem system)
    {
        this.system = system;
        if (system.Settings.HasCluster)
            Add(LaterServices, "Akka.Cluster", () => Task.FromResult(system.SystemActorOf(DowningWatch.Props(downed))));
        Add(AppActors, "the app's actors to stop", StopActorsAsync);
        Add(Releases, "the app's last messages to a gateway", DrainGatewaysAsync);
        WarnUnlessAfter(CoordinatedShutdown.PhaseBeforeServiceUnbind, LaterServices);
        WarnUnlessAfter(CoordinatedShutdown.PhaseActorSystemTerminate, Releases);
    }

    public static OrderlyStop Of(ActorSystem system) => system.WithExtension<OrderlyStop, Provider>();

    public void AwaitRelease(IEnumerable<Holdings> all) => Add(
        Releases,
        "the release of the app's locks and sessions. They expire after their timeouts",
        () => Task.WhenAll(all.Select(holdings => holdings.EndAsync())));

    /// <summary>Adds a task that a shutdown skips if downing has caused it.</summary>
    /// <param name="awaited">Completes the sentence "Paxos has stopped waiting for ...".</param>
    public void Add(string phase, string awaited, Func<Task> run)
    {
        // With terminate-actor-system off, the app's actors keep running.
        if (!system.Settings.CoordinatedShutdownTerminateActorSystem)
            return;
        if (!system.Settings.Config.HasPath($"akka.coordinated-shutdown.phases.{phase}"))
            return;
        try
        {
            CoordinatedShutdown.Get(system).AddTask(phase, phase, () => RunAsync(phase, awaited, run));
        }
        catch (ConfigurationException)
        {
            // The app has added the settings after Akka.NET read the phases.
        }
    }

    // A list in the app's own settings replaces that of remoting.conf.
    private void WarnUnlessAfter(string phase, string ours)
    {
        var phases = system.Settings.Config.GetConfig("akka.coordinated-shutdown.phases");
        if (phases.HasPath(ours) && !phases.GetStringList($"{phase}.depends-on").Contains(ours))
            system.Log.Warning("Add {0} to akka.coordinated-shutdown.phases.{1}.depends-on, so that a stop releases locks.", ours, phase);
    }

    private async Task<Done> RunAsync(string phase, string awaited, Func<Task> run)
    {
        var shutdown = CoordinatedShutdown.Get(system);
        if (shutdown.ShutdownReason is CoordinatedShutdown.ClusterDowningReason || system.WhenTerminated.IsCompleted)
            return Done.Instance;
        try
        {
            var work = downed.Task.IsCompleted ? downed.Task : Task.WhenAny(run(), downed.Task).Unwrap();
            // A little less than the phase may take, because Akka's own warning does not name the cause.
            await work.WaitAsync(TimerLimits.Clamp(shutdown.Timeout(phase) * 0.95), Platform.Of(system).Time).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            Logging.GetLogger(system, typeof(OrderlyStop)).Warning(
                "Paxos has stopped waiting for {0} (akka.coordinated-shutdown.phases.{1}.timeout).", awaited, phase);
        }
        return Done.Instance;
    }

    private Task StopActorsAsync()
    {
        List<IActorRef> actors = [.. ChildrenOf(system.Guardian).Where(actor => !OwnActors.Contains(actor.Path.Name) && !IsGateway(actor))];
        actors.ForEach(system.Stop);
        return Task.WhenAll(actors.Select(actor => actor.WatchAsync()));
    }

    private Task DrainGatewaysAsync() => Task.WhenAll(
        ChildrenOf(system.Guardian).Concat(ChildrenOf(system.SystemGuardian)).Where(IsGateway).Select(Drain.RunAsync));

    private static IEnumerable<IActorRef> ChildrenOf(IActorRef guardian) =>
        ((ActorRefWithCell)guardian).Children.OrderBy(actor => actor.Path.Name, StringComparer.Ordinal);

    private static bool IsGateway(IActorRef actor) =>
        typeof(IDrainable).IsAssignableFrom((actor as ActorRefWithCell)?.Underlying.Props.Type);

    private sealed class Provider : ExtensionIdProvider<OrderlyStop>
    {
        public override OrderlyStop CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
