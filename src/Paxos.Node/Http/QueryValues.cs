using System.Globalization;
using System.Text.RegularExpressions;
using Paxos.Actors.Settings;

namespace Paxos.Node.Http;

/// <summary>Parses the values of query parameters. Letter case and surrounding spaces do not matter.</summary>
internal static partial class QueryValues
{
    /// <summary>Returns null if the text is no boolean. A parameter without a value is true.</summary>
    public static bool? Boolean(string text) => text.Trim().ToUpperInvariant() switch
    {
        "" or "TRUE" or "1" or "YES" or "ON" => true,
        "FALSE" or "0" or "NO" or "OFF" => false,
        _ => null,
    };

    /// <summary>Returns the choice as it is spelled in the list.</summary>
    /// <param name="name">The parameter or field, for the message.</param>
    /// <exception cref="ArgumentException">The text is none of the choices.</exception>
    public static string Choice(string name, string text, IReadOnlyList<string> choices) =>
        choices.FirstOrDefault(choice => choice.Equals(text.Trim(), StringComparison.OrdinalIgnoreCase))
        ?? throw new ArgumentException($"{name}: '{text}' is unknown. Use one of {string.Join(", ", choices)}.{Spelling.Hint(text, choices)}");

    /// <summary>Returns the seconds of a number, or of a duration such as <c>500ms</c> or <c>1h30m</c>. Null: the text is neither.</summary>
    public static decimal? Seconds(string text)
    {
        if (decimal.TryParse(text.Trim(), NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var bare))
            return bare;
        if (Duration().Match(text.Trim()) is not { Success: true } match)
            return null;
        return match.Groups["number"].Captures
            .Zip(match.Groups["unit"].Captures, (number, unit) => decimal.Parse(number.Value, CultureInfo.InvariantCulture) * SecondsOf(unit.Value))
            .Aggregate((sum, part) => sum + part);
    }

    private static decimal? SecondsOf(string unit) => unit.ToUpperInvariant() switch
    {
        "MS" or "MILLISECOND" or "MILLISECONDS" => 0.001m,
        "S" or "SEC" or "SECS" or "SECOND" or "SECONDS" => 1,
        "M" or "MIN" or "MINS" or "MINUTE" or "MINUTES" => 60,
        "H" or "HOUR" or "HOURS" => 3600,
        "D" or "DAY" or "DAYS" => 24 * 3600,
        _ => null,
    };

    // The limits on the digits and the parts rule out an overflow.
    [GeneratedRegex(@"^(?:(?<number>[0-9]{1,15}(?:\.[0-9]{1,9})?|\.[0-9]{1,9}) *(?<unit>[A-Za-z]+) *){1,5}\z")]
    private static partial Regex Duration();
}
