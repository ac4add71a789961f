using Google.Protobuf;
using Paxos.Actors.ClientWire;
using Paxos.Actors.Log;
using Paxos.Actors.Reports;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Reception;

// These put the first outcome of a call into the ReplyBox of its app.

internal sealed class CommandCall(ulong id, ReplyBox box) : Completion
{
    private bool hasEnded;

    /// <summary>True if the command changes nothing, so that it can still be refused when its result is known.</summary>
    public bool OnlyReads { get; init; }

    public override void Succeed(Value result)
    {
        if (Span is not null)
            Spans.End(Span);
        var reply = new Proto.Reply { Id = id, Result = UnsafeByteOperations.UnsafeWrap(result.Bytes) };
        if (OnlyReads)
            box.AddRead(reply);
        else
            box.AddResult(reply);
        hasEnded = true;
    }

    public override void Fail(Exception reason)
    {
        if (Interlocked.Exchange(ref hasEnded, true))
            return;
        Span?.Fail(reason);
        if (Span is not null)
            Spans.End(Span);
        box.Add(new Proto.Reply { Id = id, Failed = CallFailure.ToProto(reason) });
    }
}

internal sealed class QueryCall(ulong id, ReplyBox box, Func<IStateMachine, Proto.Reply> answer) : Question
{
    private bool hasEnded;

    public override void Ask(Protocol.Log.Replica replica)
    {
        try
        {
            var reply = replica.Query(answer);
            reply.Id = id;
            if (!Interlocked.Exchange(ref hasEnded, true))
                box.AddRead(reply);
        }
        catch (Exception e)
        {
            Fail(e);
        }
    }

    public override void Fail(Exception reason)
    {
        if (!Interlocked.Exchange(ref hasEnded, true))
            box.Add(new Proto.Reply { Id = id, Failed = CallFailure.ToProto(reason) });
    }
}
