using Google.Protobuf;
using Paxos.Protocol;
using Paxos.Protocol.Membership;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.Wire;

/// <summary>The record is damaged, was moved, or was written by another program.</summary>
internal sealed class DamagedRecordException(string message, Exception? inner = null) : Exception(message, inner);

/// <summary>
/// Converts events to stored records and back. A new form of an event needs a new manifest, because old records keep theirs.
/// </summary>
internal static class EventFormat
{
    public static StoredEvent Encode(string persistenceId, Event @event)
    {
        (string Manifest, IMessage Payload) form = @event switch
        {
            Promised e => ("promised", new Proto.Promised { Ballot = e.Ballot.ToProto() }),
            ValueAccepted e => ("value-accepted", new Proto.ValueAccepted { Ballot = e.Ballot.ToProto(), Value = e.Value.ToProto() }),
            ValueChosen e => ("value-chosen", new Proto.ValueChosen { Value = e.Value.ToProto() }),
            ValueCopied or EpochSealed or EpochOpened or InstanceNamed => EpochFormat.ToProto(@event),
            AcceptorBatch e => ("acceptor-batch", StoreFormat.ToProto(e)),
            StoreMarked e => ("store-marked", new Proto.StoreMarked { Through = e.Through }),
            ImportEnded => ("import-ended", new Proto.ImportEnded()),
            OldMoveJoined => ("old-move-joined", new Proto.OldMoveJoined()),
            RoundsReserved e => ("rounds-reserved", new Proto.RoundsReserved { Through = e.Through }),
            Born e => ("born", FormationFormat.ToProto(e)),
            GenesisAgreed e => ("genesis-agreed", new Proto.GenesisAgreed { Genesis = FormationFormat.ToProto(e.Genesis) }),
            Opened => ("opened", new Proto.Opened()),
            ConfigurationKnown e => ("configuration-known", new Proto.ConfigurationKnown { Configuration = FormationFormat.ToProto(e.Configuration) }),
            RosterKept e => ("roster-kept", FormationFormat.ToProto(e)),
            JournalKept e => ("journal-kept", new Proto.JournalKept { First = e.First }),
            _ when WriteOfProtocol(@event) is { } written => written,
            _ => throw new ArgumentException($"{@event.GetType()} has no form in the journal.", nameof(@event)),
        };
        return StoredEvent.Seal(persistenceId, form.Manifest, form.Payload);
    }

    public static Event Decode(string persistenceId, StoredEvent stored)
    {
        if (!stored.TryOpen(persistenceId, out var payload))
            throw new DamagedRecordException($"its checksum does not match its {stored.Bytes.Length} bytes");
        try
        {
            var bytes = payload.Span;
            return stored.Manifest switch
            {
                "promised" => new Promised(Proto.Promised.Parser.ParseFrom(bytes).Ballot.FromProto()),
                "value-accepted" => FromProto(Proto.ValueAccepted.Parser.ParseFrom(bytes)),
                "value-chosen" => new ValueChosen(Proto.ValueChosen.Parser.ParseFrom(bytes).Value.FromProto()),
                "value-copied" or "epoch-sealed" or "epoch-opened" or "store-epoch-opened" or "instance-named" =>
                    EpochFormat.FromProto(stored.Manifest, bytes),
                "acceptor-batch" => StoreFormat.FromProto(Proto.AcceptorBatch.Parser.ParseFrom(bytes)),
                "store-marked" => new StoreMarked(Proto.StoreMarked.Parser.ParseFrom(bytes).Through),
                "import-ended" => new ImportEnded(),
                "old-move-joined" => new OldMoveJoined(),
                "rounds-reserved" => new RoundsReserved(Proto.RoundsReserved.Parser.ParseFrom(bytes).Through),
                "born" => FormationFormat.FromProto(Proto.Born.Parser.ParseFrom(bytes)),
                "genesis-agreed" => new GenesisAgreed(FormationFormat.FromProto(Proto.GenesisAgreed.Parser.ParseFrom(bytes).Genesis)),
                "opened" => new Opened(),
                "configuration-known" =>
                    new ConfigurationKnown(FormationFormat.FromProto(Proto.ConfigurationKnown.Parser.ParseFrom(bytes).Configuration)),
                "roster-kept" => FormationFormat.FromProto(Proto.RosterKept.Parser.ParseFrom(bytes)),
                "journal-kept" => new JournalKept(Proto.JournalKept.Parser.ParseFrom(bytes).First),
                var manifest when ReadOfProtocol(manifest, bytes) is { } read => read,
                _ => throw new DamagedRecordException($"its kind '{stored.Manifest}' is unknown to this version"),
            };
        }
        catch (Exception e) when (e is InvalidProtocolBufferException or FormatException or ArgumentException)
        {
            throw new DamagedRecordException($"it is not a valid {stored.Manifest} event: {e.Message}", e);
        }
    }

    private static (string Manifest, IMessage Payload)? WriteOfProtocol(Event @event)
    {
        foreach (var format in IProtocolFormat.All)
        {
            if (format.TryWrite(@event) is { } written)
                return written;
        }
        return null;
    }

    private static Event? ReadOfProtocol(string manifest, ReadOnlySpan<byte> bytes)
    {
        foreach (var format in IProtocolFormat.All)
        {
            if (format.TryRead(manifest, bytes) is { } @event)
                return @event;
        }
        return null;
    }

    private static ValueAccepted FromProto(Proto.ValueAccepted e) => new(e.Ballot.FromProto(), e.Value.FromProto());
}

/// <summary>In the old format of the decisions, this name has an acceptor with a journal of its own.</summary>
internal sealed record InstanceNamed(string Name) : Event;

/// <summary>
/// The records before this number may be missing. If a journal begins later and has no such event, its beginning was lost.
/// </summary>
internal sealed record JournalKept(ulong First) : Event;
