using Akka.Actor;

namespace Paxos.Actors.Node;

/// <summary>Decides what happens to a child of <see cref="EndpointActor"/> that throws. No child goes on with its state.</summary>
/// <param name="failNode">Makes the node fail its liveness check.</param>
internal sealed class ChildFailures(Action<Exception> failNode) : OneForOneStrategy(_ => Directive.Restart)
{
    // These own what has been opened once for the whole process, such as the stores, the routes of a log, or a result of the start.
    private static readonly string[] WithoutRestart = ["roles", "log-", "audit", "forming", "rostering", "testing"];

    protected override Directive Handle(IActorRef child, Exception exception)
    {
        if (exception is not ActorInitializationException
            && !Array.Exists(WithoutRestart, name => child.Path.Name.StartsWith(name, StringComparison.Ordinal)))
        {
            return Directive.Restart;
        }
        failNode(exception.GetBaseException());
        return Directive.Stop;
    }
}
