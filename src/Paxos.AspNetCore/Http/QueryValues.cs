using System.Globalization;
using Paxos.Actors.Settings;
using Paxos.Remoting;

namespace Paxos.AspNetCore.Http;

/// <summary>Parses the values of query parameters. Letter case and surrounding spaces do not matter.</summary>
internal static class QueryValues
{
    /// <summary>Returns null if the text is no boolean. A parameter without a value is true.</summary>
    public static bool? Boolean(string text) => string.IsNullOrWhiteSpace(text) ? true : SettingText.Flag(text);

    /// <summary>Returns false if the request lacks the parameter.</summary>
    /// <exception cref="ArgumentException">The value is no boolean.</exception>
    public static bool Flag(HttpContext context, string name) => RequestTarget.Parameter(context, name) is { } text
        && (Boolean(text) ?? throw new ArgumentException($"{name}: '{Excerpt.Of(text)}' is neither true nor false."));

    /// <summary>Returns the choice as it is spelled in the list.</summary>
    /// <param name="name">The parameter or field, for the message.</param>
    /// <exception cref="ArgumentException">The text is none of the choices.</exception>
    public static string Choice(string name, string text, IReadOnlyList<string> choices) =>
        choices.FirstOrDefault(choice => choice.Equals(text.Trim(), StringComparison.OrdinalIgnoreCase))
        ?? throw new ArgumentException(
            $"{name}: '{Excerpt.Of(text)}' is unknown. Use one of {string.Join(", ", choices)}.{Spelling.Hint(Excerpt.Of(text), choices)}");

    /// <summary>Returns the seconds of a number, or of a duration such as <c>500ms</c> or <c>1h30m</c>. Null: the text is neither.</summary>
    public static decimal? Seconds(string text)
    {
        if (decimal.TryParse(text.Trim(), NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var bare))
            return bare;
        return (decimal?)SettingText.Seconds(text)?.Ticks / TimeSpan.TicksPerSecond;
    }
}
