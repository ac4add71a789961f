using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using System.Text.RegularExpressions;

namespace Paxos.Actors.Json;

/// <summary>Converters that read a date in ISO 8601, or in any other usual form that can mean only one day.</summary>
internal static partial class Dates
{
    private static readonly DateTimeFormatInfo MonthFirst = DateTimeFormatInfo.InvariantInfo;
    private static readonly DateTimeFormatInfo DayFirst = DateTimeFormatInfo.ReadOnly(new() { ShortDatePattern = "dd/MM/yyyy" });

    private delegate bool Parser<T>(ReadOnlySpan<char> text, DateTimeFormatInfo order, out T value);

    // .NET would complete a date without a day or a full year, partly from the clock.
    [GeneratedRegex(
        @"^\s*(\d{4}[-/.]\d\d?[-/.]\d\d?|(\d\d?[-/.]\d\d?[-/.]|([a-z]+,? )?(\d\d?\.?[ -][a-z]+[.,]?[ -]|[a-z]+\.? \d\d?,? ))\d{4})(?!\d)",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture)]
    private static partial Regex WholeDate { get; }

    private static T Parse<T>(in Utf8JsonReader reader, Parser<T> parse) where T : struct, IEquatable<T>
    {
        var text = Scalars.TextOf(reader, stackalloc char[64]);
        if (WholeDate.IsMatch(text))
        {
            var (isMonthFirst, isDayFirst) = (parse(text, MonthFirst, out var one), parse(text, DayFirst, out var other));
            if (isMonthFirst != isDayFirst || (isMonthFirst && one.Equals(other)))
                return isMonthFirst ? one : other;
        }
        throw new JsonException($"The text is no {typeof(T).Name}, or could mean more than one day. Write it as \"yyyy-MM-dd\".");
    }

    public sealed class OfDateTime() : Scalars.Reading<DateTime>(JsonMetadataServices.DateTimeConverter)
    {
        public override DateTime Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            reader.TryGetDateTime(out var iso) ? iso : Parse<DateTime>(reader, TryParse);

        private static bool TryParse(ReadOnlySpan<char> text, DateTimeFormatInfo order, out DateTime value) =>
            DateTime.TryParse(text, order, DateTimeStyles.RoundtripKind, out value);
    }

    public sealed class OfDateTimeOffset() : Scalars.Reading<DateTimeOffset>(JsonMetadataServices.DateTimeOffsetConverter)
    {
        public override DateTimeOffset Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            reader.TryGetDateTimeOffset(out var iso) ? iso : Parse<DateTimeOffset>(reader, DateTimeOffset.TryParse);
    }

    public sealed class OfDateOnly() : Scalars.Reading<DateOnly>(JsonMetadataServices.DateOnlyConverter)
    {
        public override DateOnly Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            reader.ValueSpan.Length == "yyyy-MM-dd".Length && reader.TryGetDateTime(out var iso)
                ? DateOnly.FromDateTime(iso)
                : Parse<DateOnly>(reader, TryParse);

        // The day of an instant depends on the time zone.
        private static bool TryParse(ReadOnlySpan<char> text, DateTimeFormatInfo order, out DateOnly value) =>
            DateOnly.TryParse(text, order, out value) && !text.Contains(':');
    }
}
