using Akka.Actor;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Remoting;

namespace Paxos.Actors.Node;

/// <summary>Asks the endpoint to pass an order to the replica of a group on a node, which may be this one.</summary>
internal sealed record AcceptOrder(GroupId Group, NodeId To, AcceptResults Order) : INoSerializationVerificationNeeded;

/// <summary>Orders each withheld replica of a machine to serve the results of its replay. It needs neither a leader nor a quorum.</summary>
internal sealed class ResultAcceptance(NodeContext node, IActorRef endpoint)
{
    // The orders may be lost, and the heartbeats take a moment to show their effect.
    private static readonly TimeSpan RepeatAfter = TimeSpan.FromMilliseconds(100);

    private StatusBoard Board => node.Board;

    /// <inheritdoc cref="PaxosExtension.AcceptResultsAsync"/>
    public async Task<IReadOnlyList<string>> RunAsync(string machine, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        var log = Board.Logs.All.FirstOrDefault(each => each.AppMachine is not null && each.Group.ToString() == machine)
            ?? throw new ArgumentException(
                $"This node has no state machine '{UntrustedText.Printable(machine ?? "", NodeId.MaxLength)}' of an app. Ask a member that "
                + "runs the machine.",
                nameof(machine));
        if (Board.Refusal is var (reason, message))
            throw new NotAppliedException(reason, message);
        var deadlineMs = node.Platform.NowMs + (long)node.Settings.OperationTimeout.TotalMilliseconds;
        using var pause = new PeriodicTimer(RepeatAfter, node.Platform.Time);
        var withheld = Withheld(log);
        List<NodeId> ordered = [.. withheld.Select(each => each.To)];
        // Only the processes that the operator could have seen are meant.
        while (withheld.Count > 0)
        {
            if (node.Platform.NowMs >= deadlineMs || Board.Ended.IsCancellationRequested)
            {
                throw new OutcomeUnknownException(
                    $"These nodes have not confirmed the order: {string.Join(", ", withheld.Select(each => each.To))}. Their status says "
                    + "why. You can repeat the call.");
            }
            withheld.ForEach(order => endpoint.Tell(order, ActorRefs.NoSender));
            await pause.WaitForNextTickAsync(ct).ConfigureAwait(false);
            withheld.RemoveAll(order => HasObeyed(order, log));
        }
        return [.. ordered.Order().Select(id => id.ToString())];
    }

    private List<AcceptOrder> Withheld(LogGroup log)
    {
        var view = Board.Hearing;
        var processes = view.Heard.Where(peer => view.Withholds(peer.Key, log.Group)).Select(peer => (peer.Key, peer.Value.Boot));
        return
        [
            .. (log.Board.UncheckedUntil > 0 ? processes.Append((Board.Self, view.Boot)) : processes)
                .Select(each => new AcceptOrder(log.Group, each.Item1, new AcceptResults(each.Item2))),
        ];
    }

    private bool HasObeyed(AcceptOrder order, LogGroup log) => order.To == Board.Self
        ? log.Board.UncheckedUntil == 0
        : Board.Hearing is var view && view.Hears(order.To) && !view.Withholds(order.To, log.Group);
}
