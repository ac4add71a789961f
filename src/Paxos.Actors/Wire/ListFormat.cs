using Google.Protobuf;
using Paxos.Actors.Decisions;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.Wire;

/// <summary>Asks a voter for the names of its instances. It answers only while it votes in this epoch.</summary>
/// <param name="Id">Random, so that a late answer matches no other request.</param>
internal sealed record ListNames(ulong Id, uint Epoch, NameRange Range) : Message
{
    /// <summary>True: the sender wants only the <see cref="OpenInstances.NamesWithValues"/>.</summary>
    public bool OnlyOpen { get; init; }

    /// <summary>The sender has the ranges of the voter's store up to this position.</summary>
    public ulong RangesAfter { get; init; }
}

/// <param name="Names">The first names in the range, up to one more than its limit.</param>
/// <param name="Retired">Read after the names. With those that the asker has, they cover each name that was deleted.</param>
internal sealed record NamesListed(ulong Id, EquatableArray<string> Names, RetiredRanges Retired = default) : Message
{
    /// <summary>Above 0: the ranges after this position did not fit, so the answer has no names, and the asker must ask again.</summary>
    public ulong MoreRangesAfter { get; init; }
}

/// <summary>Converts the messages that list decisions.</summary>
internal static class ListFormat
{
    public static Proto.ListNames ToProto(ListNames m) => new()
    {
        Id = m.Id,
        Epoch = m.Epoch,
        Range = ToProto(m.Range),
        OnlyOpen = m.OnlyOpen,
        RangesAfter = m.RangesAfter,
    };

    public static ListNames FromProto(Proto.ListNames m) =>
        new(m.Id, m.Epoch, FromProto(m.Range)) { OnlyOpen = m.OnlyOpen, RangesAfter = m.RangesAfter };

    public static Proto.NamesListed ToProto(NamesListed m) => new()
    {
        Id = m.Id,
        Names = { m.Names },
        Ranges = UnsafeByteOperations.UnsafeWrap(m.Retired.Encode()),
        MoreRangesAfter = m.MoreRangesAfter,
    };

    public static NamesListed FromProto(Proto.NamesListed m) =>
        new(m.Id, new([.. m.Names]), RetiredRanges.Decode(m.Ranges.Span)) { MoreRangesAfter = m.MoreRangesAfter };

    public static Proto.NameRange ToProto(NameRange range) => new() { Prefix = range.Prefix, After = range.After, Limit = range.Limit };

    public static NameRange FromProto(Proto.NameRange? proto)
    {
        var range = proto is null ? throw new FormatException("the range is missing") : new NameRange(proto.Prefix, proto.After, proto.Limit);
        return range.Problem is { } problem ? throw new FormatException(problem) : range;
    }

    public static Proto.DecisionPage ToProto(DecisionPage page) => new() { Items = { page.Items.Select(DecisionFormat.ToProto) }, Next = page.Next ?? "" };

    public static DecisionPage FromProto(Proto.DecisionPage page) =>
        new([.. page.Items.Select(item => new Decision.Decided(item.Name, item.Value))], page.Next is "" ? null : page.Next);
}
