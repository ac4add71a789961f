using Akka.Actor;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Paxos.Actors.Monitoring.Reports;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Actors.Users;
using Paxos.Protocol;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Clients;

/// <summary>Gathers the calls of one message of a client, so that each group gets its calls in one message too.</summary>
internal sealed class GatheredCalls(NodeContext node)
{
    // By the client actor of their group.
    private readonly Dictionary<IActorRef, List<object>> gathered = [];

    public LogCommand NewCommand(Proto.Call call, LogGroup group, Value command, ReplyBox box, User? user, ulong rules = 0)
    {
        var key = call.IdempotencyKey is "" ? null : call.IdempotencyKey;
        LogCalls.CheckKey(key);
        if (key is not null && user is not null)
            key = user.OwnKey(key);
        var span = call.TraceParent is "" ? null : Spans.Begin(Spans.Apply, call.TraceParent, node.Settings, group.Group);
        return new LogCommand(command, key, new CommandCall(call.Id, box) { Span = span }, rules)
        {
            RepeatedWithinMs = call.RepeatedWithinMs,
            Generation = call.Generation,
        };
    }

    public static IActorRef ClientOf(LogGroup group) => group.Client.IsCompletedSuccessfully
        ? group.Client.Result
        : throw new NotAppliedException(NotAppliedReason.Forming, "This node is still starting. Try again in a moment.");

    public void Add(LogGroup group, object call) => Add(ClientOf(group), call);

    public void Add(IActorRef client, object call)
    {
        if (!gathered.TryGetValue(client, out var together))
            gathered.Add(client, together = []);
        together.Add(call);
    }

    public void Send()
    {
        foreach (var (client, together) in gathered)
            client.Tell(new LogBatch(together), ActorRefs.NoSender);
        gathered.Clear();
    }
}
