using Paxos.Protocol;
using Paxos.Protocol.Log;
using MessageCase = Paxos.Actors.Wire.Proto.Envelope.MessageOneofCase;

namespace Paxos.Actors.Wire;

internal static class LogFormat
{
    public static bool TryWrite(Message message, Proto.Envelope proto)
    {
        switch (message)
        {
            case Submit m:
                proto.Submit = new Proto.Submit { Id = m.Id };
                foreach (var command in m.Commands.AsSpan())
                    proto.Submit.Commands.Add(command.ToProto());
                break;
            case StateDigest m:
                proto.StateDigest = ToProto(new ReplicaPrint(m.Slot, m.Digest, m.StateHash));
                proto.StateDigest.WantsAnswer = m.WantsAnswer;
                break;
            case StateWanted m:
                proto.StateWanted = ToProto(m.Recorded);
                break;
            case StateOffered m:
                proto.StateOffered = new Proto.StateOffered { Slot = m.Slot, IsProven = m.IsProven };
                break;
            case AcceptResults m:
                proto.AcceptResults = new Proto.AcceptResults { Boot = m.Boot };
                break;
            case ConfirmRead m:
                proto.ConfirmRead = new Proto.ConfirmRead { Id = m.Id, Vouched = m.IsVouched ? m.Vouched.ToProto() : null };
                break;
            case ReadConfirmed m:
                proto.ReadConfirmed = new Proto.ReadConfirmed { Id = m.Id, Slot = m.Slot };
                break;
            case Fetch m:
                proto.Fetch = new Proto.Fetch { From = m.From, MorePages = m.MorePages };
                break;
            case Trimmed m:
                proto.Trimmed = new Proto.Trimmed { Through = m.Through };
                break;
            case FetchSnapshot m:
                proto.FetchSnapshot = new Proto.FetchSnapshot { Slot = m.Slot, Offset = m.Offset, MorePages = m.MorePages };
                break;
            case SnapshotChunk m:
                proto.SnapshotChunk = new Proto.SnapshotChunk { Slot = m.Slot, Offset = m.Offset, Total = m.Total, Bytes = m.Bytes.ToProto() };
                proto.SnapshotChunk.Burst = m.Burst.ToProto();
                break;
            case Refused m:
                proto.Refused = new Proto.Refused
                {
                    Id = m.Id,
                    Why = (uint)m.Why,
                    Leader = m.Leader.ToString(),
                    Lacking = { m.Lacking.Select(node => node.ToString()) },
                };
                break;
            case Reconfigure m:
                proto.Reconfigure = new Proto.Reconfigure { Id = m.Id, Next = FormationFormat.ToProto(m.Next) };
                break;
            case Transfer m:
                proto.Transfer = new Proto.Transfer { Id = m.Id, To = m.To.ToString() };
                break;
            case Entries m:
                proto.Entries = new Proto.Entries { First = m.First, Burst = m.Burst.ToProto() };
                foreach (var entry in m.Items.AsSpan())
                    proto.Entries.Items.Add(ToProto(entry));
                break;
            default:
                return false;
        }
        return true;
    }

    public static Message? TryRead(Proto.Envelope proto) => proto.MessageCase switch
    {
        MessageCase.Submit => new Submit(proto.Submit.Id, proto.Submit.Commands.Convert(BasicFormat.FromProto)),
        MessageCase.StateDigest when proto.StateDigest is var m =>
            new StateDigest(m.Slot, m.Digest, m.WantsAnswer) { StateHash = m.HasStateHash ? m.StateHash : null },
        MessageCase.StateWanted when proto.StateWanted is var m =>
            new StateWanted(new ReplicaPrint(m.Slot, m.Digest, m.HasStateHash ? m.StateHash : null)),
        MessageCase.StateOffered => new StateOffered(proto.StateOffered.Slot, proto.StateOffered.IsProven),
        MessageCase.AcceptResults => new AcceptResults(proto.AcceptResults.Boot),
        MessageCase.ConfirmRead when proto.ConfirmRead is var m =>
            new ConfirmRead(m.Id) { Vouched = m.Vouched?.FromProto() ?? Ballot.None },
        MessageCase.ReadConfirmed => new ReadConfirmed(proto.ReadConfirmed.Id, proto.ReadConfirmed.Slot),
        MessageCase.Fetch => new Fetch(proto.Fetch.From) { MorePages = proto.Fetch.MorePages },
        MessageCase.Trimmed => new Trimmed(proto.Trimmed.Through),
        MessageCase.FetchSnapshot when proto.FetchSnapshot is var m => new FetchSnapshot(m.Slot, m.Offset) { MorePages = m.MorePages },
        MessageCase.SnapshotChunk when proto.SnapshotChunk is var m =>
            new SnapshotChunk(m.Slot, m.Offset, m.Total, m.Bytes.FromProto()) { Burst = m.Burst.FromProto() },
        MessageCase.Refused when proto.Refused is var m =>
            new Refused(m.Id, (Refusal)m.Why, ToNodeOrNobody(m.Leader), m.Lacking.Convert(BasicFormat.ToNodeId)),
        MessageCase.Reconfigure => new Reconfigure(proto.Reconfigure.Id, FormationFormat.FromProto(proto.Reconfigure.Next)),
        MessageCase.Transfer => new Transfer(proto.Transfer.Id, BasicFormat.ToNodeId(proto.Transfer.To)),
        MessageCase.Entries when proto.Entries is var m => new Entries(m.First, m.Items.Convert(FromProto)) { Burst = m.Burst.FromProto() },
        _ => null,
    };

    public static Proto.Entry ToProto(Entry entry) => new() { Kind = (uint)entry.Kind, Value = entry.Value.ToProto() };

    public static Entry FromProto(Proto.Entry? proto)
    {
        if (proto is null)
            throw new FormatException("an entry is missing");
        if (proto.Kind > (uint)EntryKind.Configuration)
            throw new FormatException($"an entry of kind {proto.Kind} is unknown to this version");
        var entry = new Entry((EntryKind)proto.Kind, proto.Value.FromProto());
        // Every node must apply a chosen entry, so an entry that no node could decode is refused here.
        entry.Check();
        return entry;
    }

    public static NodeId ToNodeOrNobody(string id) => id is "" ? default : new NodeId(id);

    private static Proto.StateDigest ToProto(ReplicaPrint print)
    {
        var proto = new Proto.StateDigest { Slot = print.Slot, Digest = print.Digest };
        if (print.StateHash is { } hash)
            proto.StateHash = hash;
        return proto;
    }
}
