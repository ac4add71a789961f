using System.Collections.Immutable;
using Google.Protobuf;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.Wire;

/// <summary>Events of the acceptor of decisions that share one record.</summary>
internal sealed record AcceptorBatch(EquatableArray<Event> Events) : Event;

/// <summary>The store and the acceptor have everything that this node's records of the old format have.</summary>
internal sealed record ImportEnded : Event;

/// <summary>
/// The node exchanges pages of its store for an epoch without a store. Earlier releases stop at this record, because they would take such
/// pages for all decisions, and would vote in that epoch without the copies.
/// </summary>
internal sealed record OldMoveJoined : Event;

/// <summary>Converts the messages and events of <see cref="StoreLearner"/> and <see cref="OpenInstances"/>.</summary>
internal static class StoreFormat
{
    public static Proto.Rows ToProto(Rows rows)
    {
        var state = new CanonicalWriter();
        rows.State.Write(state);
        var items = new CanonicalWriter();
        foreach (var (name, value) in rows.Items.AsSpan())
        {
            items.Text(name);
            items.Bytes(value.Bytes.Span);
        }
        var names = new CanonicalWriter();
        foreach (var (name, digest) in rows.Names.AsSpan())
        {
            names.Text(name);
            names.Number(unchecked((ulong)digest));
        }
        return new Proto.Rows
        {
            Source = rows.Source.ToProto(),
            After = rows.After,
            Items = Wrap(items),
            Names = Wrap(names),
            State = Wrap(state),
            Burst = rows.Burst.ToProto(),
            Ranges = UnsafeByteOperations.UnsafeWrap(rows.State.Retired.Encode()),
            Skipped = rows.Skipped,
            RangesAfter = rows.RangesAfter,
            RangesThrough = rows.RangesThrough,
            HasMoreRanges = rows.HasMoreRanges,
            Vacant = rows.State.Vacant,
        };
    }

    public static Rows FromProto(Proto.Rows proto)
    {
        var items = ImmutableArray.CreateBuilder<ChosenRow>();
        for (var reader = new CanonicalReader(proto.Items.Span); reader.Remaining > 0;)
            items.Add(new ChosenRow(reader.Text(), new Value(reader.Bytes().ToArray())));
        var names = ImmutableArray.CreateBuilder<RowName>();
        for (var reader = new CanonicalReader(proto.Names.Span); reader.Remaining > 0;)
            names.Add(new RowName(reader.Text(), unchecked((long)reader.Number())));
        var ofState = new CanonicalReader(proto.State.Span);
        var state = StoreState.Read(ref ofState) with { Retired = RetiredRanges.Decode(proto.Ranges.Span), Vacant = proto.Vacant };
        return new Rows(proto.Source.FromProto(), proto.After, items.DrainToImmutable(), state)
        {
            Names = names.DrainToImmutable(),
            Skipped = proto.Skipped,
            RangesAfter = proto.RangesAfter,
            RangesThrough = proto.RangesThrough,
            HasMoreRanges = proto.HasMoreRanges,
            Burst = proto.Burst.FromProto(),
        };
    }

    public static Proto.AcceptorBatch ToProto(AcceptorBatch batch) => new() { Events = { batch.Events.Select(ToProto) } };

    public static AcceptorBatch FromProto(Proto.AcceptorBatch proto) => new(proto.Events.Convert(FromProto));

    private static ByteString Wrap(CanonicalWriter writer) => UnsafeByteOperations.UnsafeWrap(writer.Taken.Bytes);

    private static Proto.AcceptorEvent ToProto(Event @event) => @event switch
    {
        FloorRaised e => new() { Floor = e.Floor.ToProto() },
        InstanceChanged(var name, Promised e) => new() { Name = name, Promised = e.Ballot.ToProto() },
        InstanceChanged(var name, ValueAccepted e) => new() { Name = name, Accepted = ToProto(e.Ballot, e.Value) },
        InstanceChanged(var name, ValueCopied e) => new() { Name = name, Copied = ToProto(e.Ballot, e.Value) },
        InstanceChanged(var name, ValueChosen e) => new() { Name = name, Chosen = e.Value.ToProto() },
        _ => throw new ArgumentException($"{@event} is no event of the acceptor.", nameof(@event)),
    };

    private static Proto.Proposal ToProto(Ballot ballot, Value value) => new() { Ballot = ballot.ToProto(), Value = value.ToProto() };

    private static Event FromProto(Proto.AcceptorEvent proto) => proto switch
    {
        { Floor: { } floor } => new FloorRaised(floor.FromProto()),
        { Promised: { } ballot } => new InstanceChanged(proto.Name, new Promised(ballot.FromProto())),
        { Accepted: { } it } => new InstanceChanged(proto.Name, new ValueAccepted(it.Ballot.FromProto(), it.Value.FromProto())),
        { Copied: { } it } => new InstanceChanged(proto.Name, new ValueCopied(it.Ballot.FromProto(), it.Value.FromProto())),
        { HasChosen: true } => new InstanceChanged(proto.Name, new ValueChosen(proto.Chosen.FromProto())),
        _ => throw new FormatException("an event of the acceptor is empty"),
    };
}
