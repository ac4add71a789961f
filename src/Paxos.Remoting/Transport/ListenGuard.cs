using Akka.Actor;
using Akka.Actor.Setup;

namespace Paxos.Remoting;

/// <summary>
/// Keeps the port closed in an actor system whose start is about to fail. Akka.NET starts remoting before the extensions, so the extension
/// that reports the mistake cannot prevent that itself.
/// </summary>
internal sealed class ListenGuard(Func<ActorSystem, bool> mayListen) : Setup
{
    public bool MayListen(ActorSystem system) => mayListen(system);
}
