using Google.Protobuf;
using Paxos.Actors.Decisions;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.Wire;

internal static class EnvelopeFormat
{
    // The cluster, the sender and the receiver, with short names.
    private const int AddressBytes = 64;

    public static Proto.Envelope ToProto(NodeEnvelope envelope)
    {
        var proto = ToPart(envelope);
        (proto.Cluster, proto.From, proto.To) = (envelope.Cluster, envelope.From.ToProto(), envelope.To.ToProto());
        proto.Process = envelope.Process;
        foreach (var next in envelope.More ?? [])
            proto.More.Add(ToPart(next));
        return proto;
    }

    /// <summary>Returns about the size of one message on the wire. This copies no values.</summary>
    public static int SizeOf(NodeEnvelope envelope) => AddressBytes + ToPart(envelope).CalculateSize();

    /// <exception cref="InvalidProtocolBufferException">The bytes are not an envelope.</exception>
    public static NodeEnvelope FromProto(Proto.Envelope proto)
    {
        var (from, to) = (proto.From.FromProto(), proto.To.FromProto());
        var first = FromPart(proto, proto, from, to);
        if (proto.More.Count == 0)
            return first;
        // NodeRule checks only the outer sender against the certificate, so a part's own sender must never be read.
        var more = new NodeEnvelope[proto.More.Count];
        for (var i = 0; i < more.Length; i++)
            more[i] = FromPart(proto.More[i], proto, from, to);
        return first with { More = more };
    }

    private static Proto.Envelope ToPart(NodeEnvelope envelope)
    {
        var proto = new Proto.Envelope
        {
            Group = envelope.Group.ToString(),
            Epoch = envelope.Epoch,
            Name = envelope.Name,
            TraceParent = envelope.TraceParent ?? "",
        };
        switch (envelope.Message)
        {
            case Prepare m:
                proto.Prepare = new Proto.Prepare { Ballot = m.Ballot.ToProto() };
                break;
            case Promise m:
                proto.Promise = new Proto.Promise { Ballot = m.Ballot.ToProto(), Accepted = m.Accepted.ToProto() };
                break;
            case Accept m:
                proto.Accept = new Proto.Accept { Ballot = m.Ballot.ToProto(), Value = m.Value.ToProto() };
                break;
            case Accepted m:
                proto.Accepted = new Proto.Accepted { Ballot = m.Ballot.ToProto() };
                break;
            case Nack m:
                proto.Nack = new Proto.Nack { Ballot = m.Ballot.ToProto(), Promised = m.Promised.ToProto() };
                break;
            case Query m:
                proto.Query = new Proto.Query { Ballot = m.Ballot.ToProto() };
                break;
            case Report m:
                proto.Report = new Proto.Report { Ballot = m.Ballot.ToProto(), Accepted = m.Accepted.ToProto() };
                break;
            case Learn:
                proto.Learn = new Proto.Learn();
                break;
            case Chosen m:
                proto.Chosen = new Proto.Chosen { Value = m.Value.ToProto() };
                break;
            case Copy or Copies:
                EpochFormat.Write(envelope.Message, proto);
                break;
            case FetchRows m:
                proto.FetchRows = new()
                {
                    After = m.After,
                    MorePages = m.MorePages,
                    RangesAfter = m.RangesAfter,
                    WantsNames = m.WantsNames,
                };
                break;
            case Retired m:
                proto.Retired = new Proto.Retired { Range = DecisionFormat.ToProto(m.Range) };
                break;
            case StoreRange m:
                proto.StoreRange = new Proto.StoreRange { Id = m.Id, Range = DecisionFormat.ToProto(m.Range) };
                break;
            case RangeStored m:
                proto.RangeStored = new Proto.RangeStored { Id = m.Id, VotingEpoch = m.VotingEpoch };
                break;
            case Rows m:
                proto.Rows = StoreFormat.ToProto(m);
                break;
            case ListNames m:
                proto.ListNames = ListFormat.ToProto(m);
                break;
            case NamesListed m:
                proto.NamesListed = ListFormat.ToProto(m);
                break;
            case Heartbeat m:
                proto.Heartbeat = FormationFormat.ToProto(m);
                break;
            case Forward m:
                proto.Forward = ToProto(m);
                break;
            case Answer m:
                proto.Answer = ToProto(m);
                break;
            default:
                if (!TryWriteOfProtocol(envelope.Message, proto)
                    && !LogFormat.TryWrite(envelope.Message, proto)
                    && !ConnectivityFormat.TryWrite(envelope.Message, proto))
                {
                    throw new ArgumentException($"{envelope.Message.GetType()} has no form on the wire.", nameof(envelope));
                }
                break;
        }
        return proto;
    }

    private static NodeEnvelope FromPart(Proto.Envelope proto, Proto.Envelope outer, Member from, Member to)
    {
        Message message = proto.MessageCase switch
        {
            Proto.Envelope.MessageOneofCase.Prepare => new Prepare(proto.Prepare.Ballot.FromProto()),
            Proto.Envelope.MessageOneofCase.Promise =>
                new Promise(proto.Promise.Ballot.FromProto(), proto.Promise.Accepted.FromProto()),
            Proto.Envelope.MessageOneofCase.Accept => new Accept(proto.Accept.Ballot.FromProto(), proto.Accept.Value.FromProto()),
            Proto.Envelope.MessageOneofCase.Accepted => new Accepted(proto.Accepted.Ballot.FromProto()),
            Proto.Envelope.MessageOneofCase.Nack => new Nack(proto.Nack.Ballot.FromProto(), proto.Nack.Promised.FromProto()),
            Proto.Envelope.MessageOneofCase.Query => new Query(proto.Query.Ballot.FromProto()),
            Proto.Envelope.MessageOneofCase.Report => new Report(proto.Report.Ballot.FromProto(), proto.Report.Accepted.FromProto()),
            Proto.Envelope.MessageOneofCase.Learn => new Learn(),
            Proto.Envelope.MessageOneofCase.Chosen => new Chosen(proto.Chosen.Value.FromProto()),
            Proto.Envelope.MessageOneofCase.Copy => EpochFormat.FromProto(proto.Copy),
            Proto.Envelope.MessageOneofCase.Copies => EpochFormat.FromProto(proto.Copies),
            Proto.Envelope.MessageOneofCase.FetchRows => new FetchRows(proto.FetchRows.After)
            {
                MorePages = proto.FetchRows.MorePages,
                RangesAfter = proto.FetchRows.RangesAfter,
                WantsNames = proto.FetchRows.WantsNames,
            },
            Proto.Envelope.MessageOneofCase.Retired => new Retired(DecisionFormat.ValidRange(proto.Retired.Range)),
            Proto.Envelope.MessageOneofCase.StoreRange =>
                new StoreRange(proto.StoreRange.Id, DecisionFormat.ValidRange(proto.StoreRange.Range)),
            Proto.Envelope.MessageOneofCase.RangeStored => new RangeStored(proto.RangeStored.Id, proto.RangeStored.VotingEpoch),
            Proto.Envelope.MessageOneofCase.Rows => StoreFormat.FromProto(proto.Rows),
            Proto.Envelope.MessageOneofCase.ListNames => ListFormat.FromProto(proto.ListNames),
            Proto.Envelope.MessageOneofCase.NamesListed => ListFormat.FromProto(proto.NamesListed),
            Proto.Envelope.MessageOneofCase.Heartbeat => FormationFormat.FromProto(proto.Heartbeat),
            Proto.Envelope.MessageOneofCase.Forward => FromProto(proto.Forward),
            Proto.Envelope.MessageOneofCase.Answer => FromProto(proto.Answer),
            _ => LogFormat.TryRead(proto) ?? ReadOfProtocol(proto) ?? ConnectivityFormat.TryRead(proto)
                ?? throw new FormatException("the envelope holds no message that this version knows"),
        };
        return new NodeEnvelope(outer.Cluster, new GroupId(proto.Group), proto.Epoch, from, to, proto.Name, message)
        {
            Process = outer.Process,
            TraceParent = proto.TraceParent is "" ? null : proto.TraceParent,
        };
    }

    private static bool TryWriteOfProtocol(Message message, Proto.Envelope proto)
    {
        foreach (var format in IProtocolFormat.All)
        {
            if (format.TryWrite(message, proto))
                return true;
        }
        return false;
    }

    private static Message? ReadOfProtocol(Proto.Envelope proto)
    {
        foreach (var format in IProtocolFormat.All)
        {
            if (format.TryRead(proto) is { } message)
                return message;
        }
        return null;
    }

    private static Proto.Forward ToProto(Forward forward)
    {
        var proto = new Proto.Forward { Id = forward.Id, TimeoutMs = (uint)forward.Timeout.TotalMilliseconds };
        switch (forward.Request)
        {
            case Decision.Decide decide:
                proto.Decide = DecisionFormat.ToProto(decide);
                break;
            case Decision.Read read:
                proto.Read = DecisionFormat.ToProto(read);
                break;
        }
        return proto;
    }

    private static Forward FromProto(Proto.Forward proto) => new(
        proto.Id,
        TimeSpan.FromMilliseconds(proto.TimeoutMs),
        proto.CallCase switch
        {
            Proto.Forward.CallOneofCase.Decide => DecisionFormat.FromProto(proto.Decide),
            Proto.Forward.CallOneofCase.Read => DecisionFormat.FromProto(proto.Read),
            _ => throw new FormatException("the forwarded call is missing"),
        });

    private static Proto.Answer ToProto(Answer answer)
    {
        var proto = new Proto.Answer { Id = answer.Id };
        switch (answer.Response)
        {
            case Decision.Decided decided:
                proto.Decided = DecisionFormat.ToProto(decided);
                break;
            case Decision.Undecided undecided:
                proto.Undecided = DecisionFormat.ToProto(undecided);
                break;
            case Decision.Failed failed:
                proto.Failed = DecisionFormat.ToProto(failed);
                break;
        }
        return proto;
    }

    private static Answer FromProto(Proto.Answer proto) => new(
        proto.Id,
        proto.OutcomeCase switch
        {
            Proto.Answer.OutcomeOneofCase.Decided => DecisionFormat.FromProto(proto.Decided),
            Proto.Answer.OutcomeOneofCase.Undecided => DecisionFormat.FromProto(proto.Undecided),
            Proto.Answer.OutcomeOneofCase.Failed => DecisionFormat.FromProto(proto.Failed),
            _ => throw new FormatException("the outcome is missing"),
        });
}
