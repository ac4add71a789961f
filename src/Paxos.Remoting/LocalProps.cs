using System.Linq.Expressions;
using Akka.Actor;

namespace Paxos.Remoting;

/// <summary>Creates the props of actors whose arguments cannot leave the process. Akka's <c>serialize-creators</c> skips them.</summary>
internal static class LocalProps
{
    public static Props Create<TActor>(Expression<Func<TActor>> create)
        where TActor : ActorBase => Props.Create(create).WithDeploy(Deploy.Local);
}
