using System.Runtime.CompilerServices;
using Google.Protobuf;
using Paxos.Actors.Log;
using Paxos.Actors.Registers;
using Paxos.Protocol;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.ClientWire;

/// <summary>
/// Converts the events of watches to messages, and back. The events of state machines use the kinds of register events. A notification is a
/// <see cref="RegisterEventKind.Put"/>.
/// </summary>
internal static class WatchFormat
{
    // The framing of a page and of its reply.
    private const int PageBytes = 64;

    // System.Linq has such a method too, but so has a package among the dependencies, and the compiler cannot choose between them.
    public static async IAsyncEnumerable<TTo> ConvertAsync<TFrom, TTo>(
        this IAsyncEnumerable<TFrom> events, Func<TFrom, TTo> convert, [EnumeratorCancellation] CancellationToken ct = default)
    {
        await foreach (var @event in events.WithCancellation(ct).ConfigureAwait(false))
            yield return convert(@event);
    }

    public static Proto.WatchEvent ToProto(RegisterEvent @event) => new()
    {
        Kind = (uint)@event.Kind,
        // On the wire, all events of one revision have the same number.
        Revision = @event.HasMore ? @event.Version : @event.Revision,
        Key = @event.Key,
        HasValue = @event.Value is not null,
        Value = @event.Value is { } value ? UnsafeByteOperations.UnsafeWrap(value) : ByteString.Empty,
        Version = @event.Version,
        HasMore = @event.HasMore,
    };

    public static RegisterEvent ToRegisterEvent(Proto.WatchEvent @event) => new(
        (RegisterEventKind)@event.Kind, @event.Revision, @event.Key, @event.HasValue ? @event.Value.Memory : default(ReadOnlyMemory<byte>?), @event.Version)
    {
        Revision = @event.HasMore ? @event.Revision - 1 : @event.Revision,
        HasMore = @event.HasMore,
    };

    /// <summary>A notification that does not fit becomes a reset, after which the app reads the state.</summary>
    public static Proto.WatchEvent ToProto(TopicEvent @event, string topicOrPrefix, uint maxBytes) =>
        ToProto(@event) is var whole && whole.CalculateSize() + PageBytes <= maxBytes
            ? whole
            : ToProto(new TopicEvent(TopicEventKind.Reset, @event.Index, topicOrPrefix, default));

    private static Proto.WatchEvent ToProto(TopicEvent @event) => new()
    {
        Kind = (uint)(@event.Kind switch
        {
            TopicEventKind.Reset => RegisterEventKind.Reset,
            TopicEventKind.Progress => RegisterEventKind.Progress,
            _ => RegisterEventKind.Put,
        }),
        Revision = @event.Index,
        Key = @event.Topic,
        Value = UnsafeByteOperations.UnsafeWrap(@event.Notification.Bytes),
        IsLast = @event.IsLast,
    };

    public static TopicEvent ToTopicEvent(Proto.WatchEvent @event) => new(
        (RegisterEventKind)@event.Kind switch
        {
            RegisterEventKind.Reset => TopicEventKind.Reset,
            RegisterEventKind.Progress => TopicEventKind.Progress,
            _ => TopicEventKind.Notification,
        },
        @event.Revision,
        @event.Key,
        new Value(@event.Value.Memory))
    {
        IsLast = @event.IsLast,
    };
}
