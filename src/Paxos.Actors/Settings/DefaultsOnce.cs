using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Configuration;

namespace Paxos.Actors.Settings;

/// <summary>Adds the defaults of Paxos to an actor system, which may be both a node and a client.</summary>
/// <remarks>
/// The newest fallback wins. A node adds the place of its journal as a fallback, so a second copy of the defaults would hide that place
/// from a journal that has not started yet.
/// </remarks>
internal static class DefaultsOnce
{
    private static readonly ConditionalWeakTable<ActorSystem, Lazy<Config>> Injected = [];

    public static void Inject(ActorSystem system, Config defaults) => _ = Injected.GetValue(system, _ => new Lazy<Config>(() =>
    {
        system.Settings.InjectTopLevelFallback(defaults);
        return defaults;
    })).Value;
}
