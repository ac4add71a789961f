using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Runtime.Serialization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Paxos.Actors.Registers;

/// <summary>
/// The place of an event in a watch. A watch that begins after it gets exactly the later events, or a reset, on any node of the cluster.
/// </summary>
/// <remarks>
/// Store it as JSON, or as the text of <see cref="ToString"/>, which has at most 64 letters, digits and hyphens. A position of another
/// cluster, group or state machine gives a reset.
/// </remarks>
[JsonConverter(typeof(WatchPositionConverter))]
[DataContract]
public readonly record struct WatchPosition : IParsable<WatchPosition>
{
    private const string OwedReset = "reset";

    /// <summary>The hash of the cluster and the group (<see cref="Log.WatchSource"/>). 0: the position is a bare number.</summary>
    internal ulong Source { get; init; }

    /// <summary>The consumer has all events through this revision. If a reset is owed, the reset must be at least this new.</summary>
    internal ulong Revision { get; init; }

    /// <summary>How many events of the next revision the consumer has.</summary>
    internal int Count { get; init; }

    /// <summary>The hash of the key or prefix whose events <see cref="Count"/> counts. 0 if the count is 0.</summary>
    internal uint Filter { get; init; }

    /// <summary>True if the consumer has only a part of a reset.</summary>
    internal bool IsInReset { get; init; }

    // Newtonsoft.Json, which is Akka's default serializer, stores this member alone.
    [DataMember]
    [SuppressMessage("Style", "IDE0051", Justification = "Serializers use it.")]
    private string Text { get => ToString(); init => this = Parse(value); }

    /// <summary>Returns the position after all events of a write, a transaction or a command that you have made or read.</summary>
    /// <remarks>
    /// To resume a watch, store the position of its last event instead. The number of an event would skip the rest of its transaction,
    /// command or reset, and a watch takes each number for one of its own cluster and group.
    /// </remarks>
    /// <param name="revision">A version or a revision of the registers, or an index of a state machine.</param>
    public static WatchPosition EndOf(ulong revision) => new() { Revision = revision };

    internal static WatchPosition? EndOf(ulong? revision) => revision is { } known ? EndOf(known) : null;

    /// <summary>Reads the text of <see cref="ToString"/>, or a version or revision.</summary>
    /// <exception cref="FormatException">The text is neither.</exception>
    public static WatchPosition Parse(string s)
    {
        ArgumentNullException.ThrowIfNull(s);
        return TryParse(s, out var position)
            ? position
            : throw new FormatException(
                $"'{Remoting.UntrustedText.Printable(s, 80)}' is no position of a watch. Pass the whole text of an event's position, "
                + "or a version as a number.");
    }

    /// <summary>Like <see cref="Parse(string)"/>, but returns false if the text is no position.</summary>
    public static bool TryParse([NotNullWhen(true)] string? s, out WatchPosition result)
    {
        if (ulong.TryParse(s, NumberStyles.None, CultureInfo.InvariantCulture, out var revision))
        {
            result = EndOf(revision);
            return true;
        }
        result = s?.Split('-', 5) switch
        {
            [var number, var source] => Whole(number, source),
            [var number, OwedReset, var source] => Whole(number, source) with { IsInReset = true },
            [var number, var count, var filter, var source] =>
                Whole(number, source) with { Count = (int)(Number(count) & int.MaxValue), Filter = (uint)Hash(filter) },
            _ => default,
        };
        // Only the exact text counts, so a position that was cut off is not taken for another one.
        if (s is not null && result.ToString() == s && (result.Count == 0 || result.Revision < ulong.MaxValue))
            return true;
        result = default;
        return false;

        static WatchPosition Whole(string number, string source) => new() { Revision = Number(number), Source = Hash(source) };

        static ulong Number(string text) => ulong.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : 0;

        static ulong Hash(string text) =>
            ulong.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var hash) ? hash : 0;
    }

    static WatchPosition IParsable<WatchPosition>.Parse(string s, IFormatProvider? provider) => Parse(s);

    static bool IParsable<WatchPosition>.TryParse([NotNullWhen(true)] string? s, IFormatProvider? provider, out WatchPosition result) =>
        TryParse(s, out result);

    // REVISION-SOURCE: the consumer has everything through that revision. REVISION-COUNT-FILTER-SOURCE: it also has COUNT events of the
    // next one. REVISION-reset-SOURCE: it has a part of a reset. SOURCE is a hash of the cluster's name, its id and the group, and FILTER
    // is one of the key or prefix.

    /// <summary>Returns the text that <see cref="Parse(string)"/> reads.</summary>
    public override string ToString() =>
        IsInReset ? string.Create(CultureInfo.InvariantCulture, $"{Revision}-{OwedReset}-{Source:x16}")
        : Count > 0 ? string.Create(CultureInfo.InvariantCulture, $"{Revision}-{Count}-{Filter:x8}-{Source:x16}")
        : Source != 0 ? string.Create(CultureInfo.InvariantCulture, $"{Revision}-{Source:x16}")
        : Revision.ToString(CultureInfo.InvariantCulture);
}

/// <summary>Stores a <see cref="WatchPosition"/> as a JSON string. It also reads a number, as a version or revision.</summary>
/// <remarks>It is public because the code that a <see cref="JsonSerializerContext"/> generates creates it.</remarks>
public sealed class WatchPositionConverter : JsonConverter<WatchPosition>
{
    /// <inheritdoc/>
    public override WatchPosition Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        reader.TokenType == JsonTokenType.Number && reader.TryGetUInt64(out var revision) ? WatchPosition.EndOf(revision)
        : reader.TokenType == JsonTokenType.String && WatchPosition.TryParse(reader.GetString(), out var position) ? position
        : throw new JsonException();

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, WatchPosition value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value.ToString());
}
