using Akka.Actor;
using Paxos.Actors.Messaging;

namespace Paxos.TestKit.Tests.Values;

internal sealed class Lamp : ReceiveActor
{
    public Lamp(IActorRef gateway)
    {
        gateway.Tell(new Subscribe<string>("lamp", Self));
        Receive<Subscribed>(_ => { });
        Receive<Changed<string>>(changed => Console.WriteLine(changed.Changes.SingleOrDefault()?.Value?.Value ?? "absent"));

        // The last argument of a message comes back in its reply.
        Receive<string>(state => gateway.Tell(new Put<string>("lamp", state, Request: Sender)));
        Receive<PutSuccess>(done => ((IActorRef)done.Request!).Tell(done.Version));
        Receive<RequestFailed>(
            failed => failed.Request is IActorRef, failed => ((IActorRef)failed.Request!).Tell(new Status.Failure(failed.Cause)));

        // No retry can help the subscription, for example because a permission is missing.
        Receive<RequestFailed>(_ => Context.Stop(Self));
    }
}
