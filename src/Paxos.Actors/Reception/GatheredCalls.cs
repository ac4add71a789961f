using System.IO.Hashing;
using System.Text;
using Akka.Actor;
using Paxos.Actors.ClientWire;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Paxos.Actors.Reports;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Actors.Users;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Reception;

/// <summary>Gathers the calls of one message of a client, so that each group gets its calls in one message too.</summary>
internal sealed class GatheredCalls(NodeContext node)
{
    // By the client actor of their group.
    private readonly Dictionary<IActorRef, List<object>> gathered = [];

    // Of the message whose calls are gathered.
    private (UInt128 App, ulong EndedThrough, ulong SentAfterMs) writer;

    public void Begin(Proto.Calls calls, User? user)
    {
        var app = new UInt128(calls.Caller, calls.Writer);
        // No user gets the results of another one.
        if (user is not null && calls.Writer != 0)
            app ^= XxHash128.HashToUInt128(Encoding.UTF8.GetBytes(user.Name));
        writer = (app, calls.EndedThrough, calls.SentAfterMs);
    }

    /// <summary>Returns null if the call has no number.</summary>
    /// <exception cref="NumberRefusedException">The replica of the group is behind.</exception>
    public Origin? OriginOf(Proto.Call call, LogGroup group)
    {
        if (!call.IsNumbered)
            return null;
        // Before its preamble, a replica has no recent time of the log, so the outcome of a numbered write could stay unknown.
        if (group.Board.Rules < LogRules.Oldest)
            throw RefuseNumber(group);
        // In this order, so that a pause between the two only makes the age longer.
        var logMs = group.Board.Progress.TimeMs;
        var nowMs = (ulong)node.Platform.NowMs;
        // The log's time is never faster than a clock. The factor covers clocks with different rates.
        var ageMs = 2 * (Math.Min(call.AgeMs, int.MaxValue) + nowMs - Math.Min(nowMs, writer.SentAfterMs));
        return new Origin(writer.App, call.Id, writer.EndedThrough, logMs - Math.Min(logMs, ageMs), IsRepeat: call.AgeMs > 0);
    }

    private Exception RefuseNumber(LogGroup group) => (Exception?)node.Board.RefusalOf(group.Board, isWrite: true)
        ?? new NumberRefusedException(
            node.Board.WhyNotReady(group.Board) ?? $"The member has not caught up with a leader of group {group.Group}.");

    public LogCommand NewCommand(Proto.Call call, LogGroup group, Value command, ReplyBox box, User? user)
    {
        var key = call.IdempotencyKey is "" ? null : call.IdempotencyKey;
        LogCalls.CheckKey(key);
        if (key is not null && user is not null)
            key = user.OwnKey(key);
        var origin = OriginOf(call, group);
        var span = call.TraceParent is "" ? null : Spans.Begin(Spans.Apply, call.TraceParent, node.Settings, group.Group);
        return new LogCommand(command, key, new CommandCall(call.Id, box) { Span = span })
        {
            RepeatedWithinMs = call.RepeatedWithinMs,
            Origin = origin,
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
