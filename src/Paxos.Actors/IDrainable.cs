using Akka.Actor;

namespace Paxos.Actors;

/// <summary>An actor that takes <see cref="Drain"/>. An orderly stop waits for its calls.</summary>
internal interface IDrainable;

internal sealed record Drain(TaskCompletionSource Done) : INoSerializationVerificationNeeded
{
    /// <summary>Completes when the actor has no unanswered call.</summary>
    public static Task RunAsync(IActorRef actor)
    {
        var drain = new Drain(new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        actor.Tell(drain, ActorRefs.NoSender);
        return drain.Done.Task;
    }
}
