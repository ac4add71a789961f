using Paxos.Actors.Decisions;
using Paxos.Protocol;

namespace Paxos.Actors.Wire;

/// <summary>Asks a voter for the names of its instances. It answers only while it votes in this epoch.</summary>
/// <param name="Id">Random, so that a late answer matches no other request.</param>
internal sealed record ListNames(ulong Id, uint Epoch, NameRange Range) : Message;

/// <param name="Names">The first names in the range, up to one more than its limit.</param>
internal sealed record NamesListed(ulong Id, EquatableArray<string> Names) : Message;

/// <summary>Converts the messages that list decisions.</summary>
internal static class ListFormat
{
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
