using Akka.Actor;
using Paxos.Actors.Decisions;
using Paxos.Actors.Roles;

namespace Paxos.Actors.SingleDecree;

/// <summary>Starts the actors for the calls that no proposer serves: waits, lists, retirements, and inquiries at other nodes.</summary>
internal sealed class CallActors(GroupContext group, IActorContext context)
{
    private const int MaxErrandsForRetirement = 256;

    // Each of these actors serves one list or one retirement.
    private readonly HashSet<IActorRef> errands = [];

    public IActorRef? Waits { get; private set; }

    public IActorRef? Inquiries { get; private set; }

    public void On(object message)
    {
        switch (message)
        {
            case Call:
                (Inquiries ??= context.ActorOf(InquiryActor.Props(group), "inquiries")).Forward(message);
                break;
            case CallEnded:
                Inquiries?.Tell(message);
                break;
            case LongCall { Request: Decision.Retire } call when errands.Count >= MaxErrandsForRetirement:
                call.IsTaken = true;
                call.Fail(Decision.Failure.Overloaded, "Nothing was retired, because too many retirements and lists are in progress here.");
                break;
            case LongCall { Request: Decision.Retire retire } call:
                errands.Add(context.Watch(context.ActorOf(RetirerActor.Props(group, retire, call))));
                break;
            case CallCanceled { Call.Request: Decision.Retire }:
                TellErrands(message);
                break;
            case LongCall or CallCanceled:
                (Waits ??= context.ActorOf(WaitsActor.Props(group, context.Parent), "waits")).Tell(message);
                break;
            case FindNames find:
                errands.Add(context.Watch(context.ActorOf(NameLister.Props(group, find))));
                break;
            case Terminated terminated:
                errands.Remove(terminated.ActorRef);
                break;
        }
    }

    public void TellErrands(object message)
    {
        foreach (var errand in errands)
            errand.Tell(message);
    }
}
