using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Event;

namespace Paxos.Actors.Settings;

/// <summary>Logs each warning about a setting once for an actor system, which may be both a node and a client.</summary>
internal static class SettingWarnings
{
    private static readonly ConditionalWeakTable<ActorSystem, HashSet<string>> Logged = [];

    public static void Log(ActorSystem system, IEnumerable<string> warnings)
    {
        var logged = Logged.GetOrCreateValue(system);
        lock (logged)
        {
            foreach (var warning in warnings.Where(logged.Add))
                Logging.GetLogger(system, typeof(SettingWarnings)).Warning("{0}", warning);
        }
    }
}
