using Google.Protobuf;
using Paxos.Protocol.Registers;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.ClientWire;

/// <summary>
/// Converts the answer to a query of registers to and from a reply. Times to live and sessions travel beside the canonical answer, because
/// a client refuses a canonical answer with more bytes.
/// </summary>
internal static class RegisterReply
{
    public static Proto.Reply ToProto(RegisterAnswer answer)
    {
        var reply = new Proto.Reply { Result = UnsafeByteOperations.UnsafeWrap(answer.Encode().Bytes) };
        var (hasTtl, hasSession) = (false, false);
        foreach (var row in answer.Rows.AsSpan())
            (hasTtl, hasSession) = (hasTtl || row.TtlMs != 0, hasSession || row.Session != 0);
        if (hasTtl)
            reply.TtlsMs.AddRange(answer.Rows.Select(row => row.TtlMs));
        if (hasSession)
            reply.Sessions.AddRange(answer.Rows.Select(row => row.Session));
        return reply;
    }

    public static RegisterAnswer FromProto(Proto.Reply reply)
    {
        var answer = RegisterAnswer.Decode(CallContract.ResultOf(reply));
        if (reply.TtlsMs.Count == answer.Rows.Count)
            answer = answer with { Rows = new([.. answer.Rows.Zip(reply.TtlsMs, (row, ttlMs) => row with { TtlMs = ttlMs })]) };
        if (reply.Sessions.Count == answer.Rows.Count)
            answer = answer with { Rows = new([.. answer.Rows.Zip(reply.Sessions, (row, session) => row with { Session = session })]) };
        return answer;
    }
}
