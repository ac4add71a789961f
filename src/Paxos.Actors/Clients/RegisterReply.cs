using Google.Protobuf;
using Paxos.Protocol.Registers;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Clients;

/// <summary>
/// Converts the answer to a query of registers to and from a reply. The times to live travel beside the canonical answer, because an older
/// client refuses an answer with more bytes.
/// </summary>
internal static class RegisterReply
{
    public static Proto.Reply ToProto(RegisterAnswer answer)
    {
        var reply = new Proto.Reply { Result = UnsafeByteOperations.UnsafeWrap(answer.Encode().Bytes) };
        foreach (var row in answer.Rows.AsSpan())
        {
            if (row.TtlMs == 0)
                continue;
            reply.TtlsMs.AddRange(answer.Rows.Select(each => each.TtlMs));
            break;
        }
        return reply;
    }

    public static RegisterAnswer FromProto(Proto.Reply reply)
    {
        var answer = RegisterAnswer.Decode(ClientCalls.ResultOf(reply));
        return reply.TtlsMs.Count == answer.Rows.Count
            ? answer with { Rows = new([.. answer.Rows.Zip(reply.TtlsMs, (row, ttlMs) => row with { TtlMs = ttlMs })]) }
            : answer;
    }
}
