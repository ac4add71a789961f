using Akka.Actor;

namespace Paxos.Actors.Tests;

/// <summary>Finds the actors of a node. ResolveOne would start a real timer, which fails a run in virtual time.</summary>
internal static class UserActors
{
    public static ActorRefWithCell Find(ActorSystem system, params string[] path) =>
        Assert.IsAssignableFrom<ActorRefWithCell>(((ExtendedActorSystem)system).Guardian.GetChild(path));

    /// <summary>The number of decisions for which the node has an actor of this role.</summary>
    public static int CountRole(ActorSystem system, string role) =>
        Find(system, "paxos", "roles", "old-format")
            .Children.Count(child => child.Path.Name.StartsWith($"{role}-", StringComparison.Ordinal));
}
