using Akka.Actor;

namespace Paxos.Actors.Tests;

/// <summary>Finds the actors of a node. ResolveOne would start a real timer, which fails a run in virtual time.</summary>
internal static class UserActors
{
    public static ActorRefWithCell Find(ActorSystem system, params string[] path) =>
        Assert.IsAssignableFrom<ActorRefWithCell>(((ExtendedActorSystem)system).Guardian.GetChild(path));
}
