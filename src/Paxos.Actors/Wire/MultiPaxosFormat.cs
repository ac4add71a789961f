using Google.Protobuf;
using Paxos.Protocol;
using Paxos.Protocol.MultiPaxos;
using MessageCase = Paxos.Actors.Wire.Proto.Envelope.MessageOneofCase;

namespace Paxos.Actors.Wire;

internal sealed class MultiPaxosFormat : IProtocolFormat
{
    public bool TryWrite(Message message, Proto.Envelope proto)
    {
        switch (message)
        {
            case Accept m:
                proto.LogAccept = new Proto.LogAccept
                {
                    Ballot = m.Ballot.ToProto(),
                    Slot = m.Slot,
                    Entry = LogFormat.ToProto(m.Entry),
                    First = m.First,
                    ChosenThrough = m.ChosenThrough,
                };
                break;
            case Accepted m:
                proto.LogAccepted = new Proto.LogAccepted { Ballot = m.Ballot.ToProto(), Slot = m.Slot, CanWait = m.CanWait };
                break;
            case Chosen m:
                proto.LogChosen = new Proto.LogChosen
                {
                    Ballot = m.Ballot.ToProto(),
                    First = m.First,
                    Through = m.Through,
                    WantsLearned = m.WantsLearned,
                    IsToVote = m.IsToVote,
                };
                break;
            case Confirm m:
                proto.Confirm = new Proto.Confirm { Ballot = m.Ballot.ToProto(), Round = m.Round };
                break;
            case Confirmed m:
                proto.Confirmed = new Proto.Confirmed { Ballot = m.Ballot.ToProto(), Round = m.Round };
                break;
            case Learned m:
                proto.Learned = new Proto.Learned { Through = m.Through, IsInMemory = m.IsInMemory };
                break;
            case Prepare m:
                proto.LogPrepare = new Proto.LogPrepare { Ballot = m.Ballot.ToProto(), From = m.From };
                break;
            case Promise m:
                proto.LogPromise = ToProto(m);
                break;
            case Nack m:
                proto.LogNack = new Proto.LogNack { Ballot = m.Ballot.ToProto(), Promised = m.Promised.ToProto() };
                break;
            case TakeOver m:
                proto.TakeOver = new Proto.TakeOver { Ballot = m.Ballot.ToProto() };
                break;
            default:
                return false;
        }
        return true;
    }

    public Message? TryRead(Proto.Envelope proto) => proto.MessageCase switch
    {
        MessageCase.LogAccept when proto.LogAccept is var m =>
            new Accept(m.Ballot.FromProto(), m.Slot, LogFormat.FromProto(m.Entry), m.First, m.ChosenThrough),
        MessageCase.LogAccepted when proto.LogAccepted is var m => new Accepted(m.Ballot.FromProto(), m.Slot) { CanWait = m.CanWait },
        MessageCase.LogChosen when proto.LogChosen is var m =>
            new Chosen(m.Ballot.FromProto(), m.First, m.Through, m.WantsLearned, m.IsToVote),
        MessageCase.Confirm => new Confirm(proto.Confirm.Ballot.FromProto(), proto.Confirm.Round),
        MessageCase.Confirmed => new Confirmed(proto.Confirmed.Ballot.FromProto(), proto.Confirmed.Round),
        MessageCase.Learned => new Learned(proto.Learned.Through, proto.Learned.IsInMemory),
        MessageCase.LogPrepare => new Prepare(proto.LogPrepare.Ballot.FromProto(), proto.LogPrepare.From),
        MessageCase.LogPromise when proto.LogPromise is var m => new Promise(
            m.Ballot.FromProto(), m.From, m.Accepted.Convert(FromProto), m.Next, m.TrimmedThrough, m.ChosenThrough),
        MessageCase.LogNack => new Nack(proto.LogNack.Ballot.FromProto(), proto.LogNack.Promised.FromProto()),
        MessageCase.TakeOver => new TakeOver(proto.TakeOver.Ballot.FromProto()),
        _ => null,
    };

    public (string Manifest, IMessage Payload)? TryWrite(Event @event) => @event switch
    {
        Promised e => ("log-promised", new Proto.LogPromised { Ballot = e.Ballot.ToProto() }),
        EntryAccepted e => ("entry-accepted", new Proto.EntryAccepted
        {
            Ballot = e.Ballot.ToProto(),
            Slot = e.Slot,
            Entry = LogFormat.ToProto(e.Entry),
            ChosenThrough = e.ChosenThrough,
        }),
        EntryLearned e => ("entry-learned", new Proto.EntryLearned { Slot = e.Slot, Entry = LogFormat.ToProto(e.Entry) }),
        LogTrimmed e => ("log-trimmed", new Proto.LogTrimmed
        {
            Through = e.Through,
            Promised = e.Promised.ToProto(),
            ChosenThrough = e.ChosenThrough,
        }),
        _ => null,
    };

    public Event? TryRead(string manifest, ReadOnlySpan<byte> bytes)
    {
        switch (manifest)
        {
            case "log-promised":
                return new Promised(Proto.LogPromised.Parser.ParseFrom(bytes).Ballot.FromProto());
            case "entry-accepted":
                var accepted = Proto.EntryAccepted.Parser.ParseFrom(bytes);
                return new EntryAccepted(accepted.Ballot.FromProto(), accepted.Slot, LogFormat.FromProto(accepted.Entry), accepted.ChosenThrough);
            case "entry-learned":
                var learned = Proto.EntryLearned.Parser.ParseFrom(bytes);
                return new EntryLearned(learned.Slot, LogFormat.FromProto(learned.Entry));
            case "log-trimmed":
                var trimmed = Proto.LogTrimmed.Parser.ParseFrom(bytes);
                return new LogTrimmed(trimmed.Through, trimmed.Promised.FromProto(), trimmed.ChosenThrough);
            default:
                return null;
        }
    }

    private static Proto.LogPromise ToProto(Promise promise)
    {
        var proto = new Proto.LogPromise
        {
            Ballot = promise.Ballot.ToProto(),
            From = promise.From,
            Next = promise.Next,
            TrimmedThrough = promise.TrimmedThrough,
            ChosenThrough = promise.ChosenThrough,
        };
        foreach (var proposal in promise.Accepted.AsSpan())
            proto.Accepted.Add(new Proto.SlotProposal { Slot = proposal.Slot, Ballot = proposal.Ballot.ToProto(), Entry = LogFormat.ToProto(proposal.Entry) });
        return proto;
    }

    private static Proposal FromProto(Proto.SlotProposal proposal) =>
        new(proposal.Slot, proposal.Ballot.FromProto(), LogFormat.FromProto(proposal.Entry));
}
