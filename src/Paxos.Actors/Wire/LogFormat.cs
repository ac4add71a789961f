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
                proto.StateDigest = new Proto.StateDigest { Slot = m.Slot, Digest = m.Digest, WantsAnswer = m.WantsAnswer };
                if (m.StateHash is { } hash)
                    proto.StateDigest.StateHash = hash;
                break;
            case ConfirmRead m:
                proto.ConfirmRead = new Proto.ConfirmRead { Id = m.Id };
                break;
            case ReadConfirmed m:
                proto.ReadConfirmed = new Proto.ReadConfirmed { Id = m.Id, Slot = m.Slot };
                break;
            case Fetch m:
                proto.Fetch = new Proto.Fetch { From = m.From };
                break;
            case Trimmed m:
                proto.Trimmed = new Proto.Trimmed { Through = m.Through };
                break;
            case FetchSnapshot m:
                proto.FetchSnapshot = new Proto.FetchSnapshot { Slot = m.Slot, Offset = m.Offset };
                break;
            case SnapshotChunk m:
                proto.SnapshotChunk = new Proto.SnapshotChunk { Slot = m.Slot, Offset = m.Offset, Total = m.Total, Bytes = m.Bytes.ToProto() };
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
                proto.Entries = new Proto.Entries { First = m.First };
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
        MessageCase.ConfirmRead => new ConfirmRead(proto.ConfirmRead.Id),
        MessageCase.ReadConfirmed => new ReadConfirmed(proto.ReadConfirmed.Id, proto.ReadConfirmed.Slot),
        MessageCase.Fetch => new Fetch(proto.Fetch.From),
        MessageCase.Trimmed => new Trimmed(proto.Trimmed.Through),
        MessageCase.FetchSnapshot => new FetchSnapshot(proto.FetchSnapshot.Slot, proto.FetchSnapshot.Offset),
        MessageCase.SnapshotChunk when proto.SnapshotChunk is var m => new SnapshotChunk(m.Slot, m.Offset, m.Total, m.Bytes.FromProto()),
        MessageCase.Refused when proto.Refused is var m =>
            new Refused(m.Id, (Refusal)m.Why, ToNodeOrNobody(m.Leader), m.Lacking.Convert(BasicFormat.ToNodeId)),
        MessageCase.Reconfigure => new Reconfigure(proto.Reconfigure.Id, FormationFormat.FromProto(proto.Reconfigure.Next)),
        MessageCase.Transfer => new Transfer(proto.Transfer.Id, BasicFormat.ToNodeId(proto.Transfer.To)),
        MessageCase.Entries => new Entries(proto.Entries.First, proto.Entries.Items.Convert(FromProto)),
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
}
