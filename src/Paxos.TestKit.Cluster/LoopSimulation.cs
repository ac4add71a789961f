using Akka.Actor;
using Akka.Actor.Internal;
using Akka.Persistence.Query;
using Akka.Remote;
using Akka.Serialization;
using Paxos.TestKit.AkkaCluster.Nodes;
using Paxos.TestKit.AkkaCluster.Shims;
using Paxos.TestKit.Hosting;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.AkkaCluster;

/// <summary>Serves the rewritten code in one run.</summary>
internal sealed class LoopSimulation(VirtualLoop loop) : Simulation
{
    private readonly SerilogEvents serilog = new();
    private long asks;

    public override TimeProvider Clock => Process.Clock;

    /// <summary>The clusters of this run that use the real Akka.Remote.</summary>
    public List<RealRemoting> Clusters { get; } = [];

    private VirtualProcess Process => (Step.Current ?? loop.Running)?.Process ?? loop.Outside;

    public override void Post(Action action) => loop.Post(new Step(Process, action));

    public override void RunWhileBlocked(Task awaited, TimeSpan timeout) => loop.RunWhileBlocked(awaited, timeout);

    public override void OnCacheOptions(object options) => CacheClock.Set(options, TimeProviderShims.SystemStatic());

    public override object? Take(Detour detour, string method, object self, object?[] arguments)
    {
        switch (detour, arguments)
        {
            case (Detour.RemoteTell, [{ } message, var sender]):
                var receiver = (RemoteActorRef)self;
                var system = ((IRemoteActorRefProvider)receiver.Provider).Transport.System;
                return RemotingOf(system)?.Traffic.TrySend(system, receiver, message, (IActorRef?)sender) == true ? true : null;
            case (Detour.Serialize, [var message, _]):
                RemotingOf(((Serialization)self).System)?.Wires.OnSerializing(message);
                return null;
            case (Detour.ActorStart, _) when InternalCurrentActorCellKeeper.Current is { } cell:
                RemotingOf(cell.System)?.Changes.OnActorStart(cell);
                return null;
            // Akka.NET counts from 1 in each process, so a late answer could complete an unrelated Ask after a quick restart.
            case (Detour.PathOfAsk, _):
                return ((LocalActorRefProvider)self).RootPath / "temp" / $"ask{++asks}";
            case (Detour.OpenReadJournal, [Type wanted, string id]):
                return Clusters.SelectMany(cluster => cluster.Systems)
                    .FirstOrDefault(each => each.TryGetExtension<PersistenceQuery>(out var queries) && queries == self) is { } owner
                    ? ReadJournals.Open(owner, wanted, id)
                    : null;
            case (Detour.Query, _):
                return Query(self, method, arguments);
            case (Detour.SerilogEvent, [{ } entry]):
                serilog.OnEvent(entry, Process);
                return null;
            default:
                return null;
        }
    }

    private static RealRemoting? RemotingOf(ActorSystem? system) =>
        (system?.Scheduler as VirtualScheduler)?.Owner.Network.Remoting as RealRemoting;

    private object? Query(object journal, string method, object?[] arguments)
    {
        try
        {
            return ReadJournals.Query(journal, method, arguments);
        }
        catch (NotSupportedException e)
        {
            // The actor's supervisor would hide it, and the spec would pass without its projection.
            loop.Fail(e);
            throw;
        }
    }
}
