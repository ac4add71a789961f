using Akka.Actor;
using Akka.Event;
using Paxos.Actors.ClientWire;
using Paxos.Actors.Decisions;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Roles;
using Paxos.Actors.SingleDecree;
using Paxos.Actors.Users;
using Paxos.Actors.Wire;
using Paxos.Remoting;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Reception;

/// <summary>Runs the calls of clients for decisions. Only the receptionist uses it.</summary>
internal sealed class DecisionReception(NodeContext node, IActorRef endpoint, DecisionCalls calls, DecisionLists lists, ILoggingAdapter log)
{
    // Each client has one set of waits. A new set replaces the old one.
    private readonly Dictionary<ulong, OpenWaits> waits = [];

    /// <exception cref="NotAppliedException">The user may not do this.</exception>
    public void Begin(Proto.Call call, ReplyBox box, User? user, Address client)
    {
        switch (call.CallCase)
        {
            case Proto.Call.CallOneofCase.Decide:
                CallerCheck.Demand(user, Access.Write, call.Decide.Name, isPrefix: false);
                _ = box.AnswerAsync(call.Id, () => AskAsync(DecisionFormat.FromProto(call.Decide)));
                break;
            case Proto.Call.CallOneofCase.Read:
                CallerCheck.Demand(user, Access.Read, call.Read.Name, isPrefix: false);
                _ = box.AnswerAsync(call.Id, () => AskAsync(DecisionFormat.FromProto(call.Read)));
                break;
            case Proto.Call.CallOneofCase.ListDecisions:
                CallerCheck.Demand(user, Access.Read, call.ListDecisions.Prefix, isPrefix: true);
                _ = box.AnswerAsync(call.Id, () => ListAsync(call.ListDecisions));
                break;
            case Proto.Call.CallOneofCase.Retire:
                var retire = DecisionFormat.FromProto(call.Retire);
                CallerCheck.Demand(user, Access.Admin, retire.Prefix, isPrefix: true);
                _ = box.AnswerAsync(call.Id, () => RetireAsync(retire, $"{(user is null ? "A client" : $"User {user.Name}")} at {client}"));
                break;
            case Proto.Call.CallOneofCase.Wait:
                var page = WaitsOf(box.Number, call.Wait, user)
                    .NextAsync(call.Wait, name => user?.May(Access.Read, name, isPrefix: false) != false);
                _ = box.AnswerAsync(call.Id, async () => new Proto.Reply { Waits = await page.ConfigureAwait(false) });
                break;
        }
    }

    /// <summary>Ends the waits of the clients that have not asked for this long.</summary>
    public void EndIdleWaits(TimeSpan idle)
    {
        foreach (var (client, open) in waits.Where(each => each.Value.IdleFor >= idle).ToList())
        {
            open.End();
            waits.Remove(client);
        }
    }

    private OpenWaits WaitsOf(ulong client, Proto.WaitNext next, User? user)
    {
        if (waits.TryGetValue(client, out var open) && open.Id == next.Id && open.User == user)
            return open;
        if (next.Page > 0)
            throw new WatchLostException();
        open?.End();
        return waits[client] = new OpenWaits(next.Id, endpoint, node.Settings.Buffers.Waits.NewPart(), node.Platform.Time) { User = user };
    }

    private async Task<Proto.Reply> AskAsync(Decision.Request request) =>
        await calls.AskAsync(request, CancellationToken.None).ConfigureAwait(false) switch
        {
            Decision.Decided decided => new Proto.Reply { Decided = DecisionFormat.ToProto(decided) },
            Decision.Undecided undecided => new Proto.Reply { Undecided = DecisionFormat.ToProto(undecided) },
            var other => throw new OutcomeUnknownException($"The node's answer does not match the call: {other}."),
        };

    private async Task<Proto.Reply> ListAsync(Proto.NameRange range) => new()
    {
        Decisions = ListFormat.ToProto(await lists.ListAsync(ListFormat.FromProto(range), CancellationToken.None).ConfigureAwait(false)),
    };

    private async Task<Proto.Reply> RetireAsync(Decision.Retire retire, string who)
    {
        try
        {
            var result = await calls.RetireAsync(retire, CancellationToken.None).ConfigureAwait(false);
            Log(".");
            return new Proto.Reply { Retirement = DecisionFormat.ToProto(result) };
        }
        catch (OutcomeUnknownException)
        {
            Log(", but the outcome is unknown.");
            throw;
        }

        void Log(string end)
        {
            if (!retire.DryRun)
                log.Info("{0}{1}", UntrustedText.Printable($"{who} retired {retire.Range}", int.MaxValue), end);
        }
    }
}
