using Akka.Actor;
using Paxos.Actors.Decisions;
using Paxos.Actors.Roles;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.Remoting;

namespace Paxos.Actors.SingleDecree;

/// <summary>
/// Asks all nodes for a chosen value while a call waits on a node without a proposer or without an acceptor. That needs no quorum.
/// </summary>
internal sealed class InquiryActor(GroupContext group) : UntypedActor, IWithTimers
{
    private readonly Dictionary<string, Inquiry> inquiries = new(StringComparer.Ordinal);
    private readonly Effects effects = new();

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(GroupContext group) => LocalProps.Create(() => new InquiryActor(group));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Call { Request.Name: var name } call:
                if (!inquiries.TryGetValue(name, out var joined))
                    inquiries.Add(name, joined = new(name, new(group.Node.Self.Id, group.Configuration, group.Node.Settings.Retry)));
                joined.Calls[call.Id] = Sender;
                joined.Learner.Ask(effects);
                CarryOut(joined);
                break;
            case Inquiry due:
                due.Learner.Adopt(group.Configuration);
                due.Learner.OnRetry(effects);
                CarryOut(due);
                break;
            case Delivery { Message: Chosen or Retired, Name: var name } delivery when inquiries.Remove(name, out var answered):
                Timers.Cancel(name);
                foreach (var (call, asker) in answered.Calls)
                    asker.Tell(new CallEnded(call, Decision.ResponseTo(name, delivery.Message)!));
                break;
            case CallEnded { Response.Name: var name } ended when inquiries.TryGetValue(name, out var left):
                if (left.Calls.Remove(ended.Id) && left.Calls.Count == 0 && inquiries.Remove(name))
                    Timers.Cancel(name);
                break;
        }
    }

    private void CarryOut(Inquiry inquiry)
    {
        foreach (var effect in effects)
        {
            if (effect is Effect.Send send)
                group.Send(send.To, inquiry.Name, send.Message);
            else if (effect is Effect.StartTimer timer)
                Timers.StartSingleTimer(inquiry.Name, inquiry, group.Node.Draw(timer.Min, timer.Max));
        }
        effects.Clear();
    }

    private sealed record Inquiry(string Name, Learner Learner) : INoSerializationVerificationNeeded
    {
        public Dictionary<ulong, IActorRef> Calls { get; } = [];
    }
}
