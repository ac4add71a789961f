using System.Linq.Expressions;
using Akka.Actor;
using Paxos.Remoting;

namespace Paxos.Actors.Roles;

/// <summary>Creates the <see cref="Props"/> of a <see cref="JournaledActor"/>.</summary>
internal static class JournaledProps
{
    // Unbounded, as by default. Without an explicit capacity, Akka looks it up by merging all fallbacks of the system's settings again.
    public static Props Create<TActor>(Expression<Func<TActor>> create)
        where TActor : JournaledActor => LocalProps.Create(create).WithStashCapacity(int.MaxValue);
}
