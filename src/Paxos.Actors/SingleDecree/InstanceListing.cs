using Akka.Actor;
using Paxos.Actors.Roles;
using Paxos.Actors.Settings;
using Paxos.Actors.State;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.SingleDecree;

/// <summary>Serves the acceptor's requests about many instances: it lists their names, and copies them when the voters change.</summary>
internal sealed class InstanceListing(OpenInstances instances, KnownValues known, PaxosSettings settings)
{
    public void On(object request, IActorRef sender, Effects effects)
    {
        switch (request)
        {
            case Delivery { Message: ListNames list } delivery:
                List(delivery.From, list, effects);
                break;
            case Relayed { Told: PageWanted page }:
                instances.Read(page, settings.PageNames, settings.DecisionPageBytes, effects);
                break;
            case Relayed { Told: CopiesArrived page }:
                instances.Take(page, effects);
                break;
            // The node does not vote before the import of the old format has ended, so no copy is too late.
            case TakeInstances take:
                instances.Take(take.Items, epoch: uint.MaxValue, effects);
                effects.Tell(new Answered(sender, take));
                break;
        }
    }

    private void List(NodeId asker, ListNames list, Effects effects)
    {
        // The open names come first, because an instance is dropped only after the store has it. The ranges come last, because a row is
        // deleted only after the store has its range.
        var open = instances.NamesWithValues.Where(list.Range.Contains).ToList();
        var names = list.Range.Merge(open, list.OnlyOpen ? [] : known.StoredNames(list.Range));
        var part = list.OnlyOpen ? default : known.State.Retired.After(list.RangesAfter, RetiredRanges.PartBytes);
        var answer = new NamesListed(list.Id, Names: default, part.Ranges);
        effects.Send(asker, part.HasMore ? answer with { MoreRangesAfter = part.Through } : answer with { Names = new([.. names]) });
    }
}
