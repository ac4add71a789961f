using Akka.Actor;
using Paxos.Actors.Decisions;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Roles;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.SingleDecree;

/// <summary>Lists decisions for a caller outside the actors. It asks the voters for the names, and then reads each decision.</summary>
internal sealed class DecisionLists(NodeContext node, IActorRef endpoint, Func<string, CancellationToken, Task<string?>> read)
{
    public async Task<DecisionPage> ListAsync(NameRange range, CancellationToken ct)
    {
        if (range.Problem is { } problem)
            throw new ArgumentException(problem);
        if (node.Board.Refusal is var (reason, message))
            throw new NotAppliedException(reason, message);
        var (members, time, timeout) = (node.Board.Logs.Membership, node.Platform.Time, node.Settings.OperationTimeout);
        if (Math.Max(members.Board.Rules, members.State.InForce?.Configuration.FirstRules ?? 0) < LogRules.VotersListNames)
            throw new NotAppliedException(NotAppliedReason.Forming, "A list of decisions needs a leader that has heard all members, each with a version that supports this.");
        var since = time.GetTimestamp();
        var find = new FindNames(range, new(TaskCreationOptions.RunContinuationsAsynchronously));
        endpoint.Tell(find, ActorRefs.NoSender);
        try
        {
            var names = await find.Done.Task.WaitAsync(timeout * 2, time, ct).ConfigureAwait(false);
            return await DecisionPage.ReadAsync(names, range.Limit, name => read(name, ct), () => time.GetElapsedTime(since) < timeout / 2).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            throw new NotAppliedException(NotAppliedReason.NoQuorum, "The node stopped before it answered.");
        }
    }
}
