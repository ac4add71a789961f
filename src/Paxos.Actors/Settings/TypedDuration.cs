using System.Globalization;

namespace Paxos.Actors.Settings;

/// <summary>Reads durations as people type them.</summary>
internal static class TypedDuration
{
    /// <summary>Returns null unless the text is a duration like 10, 1.5s, 10 min, 1h30m or 00:01:30.</summary>
    /// <param name="bare">The unit of a number without one.</param>
    public static TimeSpan? Parse(string text, TimeSpan bare)
    {
        var rest = text.AsSpan().Trim();
        // With one colon, hours and minutes could be meant, or minutes and seconds.
        if (rest.Count(':') == 2)
            return TimeSpan.TryParse(rest, CultureInfo.InvariantCulture, out var clock) && clock >= TimeSpan.Zero ? clock : null;
        double? ticks = null;
        while (!rest.IsEmpty)
        {
            var digits = Take(ref rest, character => char.IsAsciiDigit(character) || character == '.');
            var name = Take(ref rest, char.IsAsciiLetter);
            var unit = name == "" && ticks is null && rest.IsEmpty ? bare : UnitOf(name);
            if (unit is null || !double.TryParse(digits, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number))
                return null;
            ticks = (ticks ?? 0) + (number * unit.Value.Ticks);
        }
        return ticks < long.MaxValue ? TimeSpan.FromTicks((long)Math.Round(ticks.Value)) : null;
    }

    private static string Take(ref ReadOnlySpan<char> rest, Func<char, bool> belongs)
    {
        var length = 0;
        while (length < rest.Length && belongs(rest[length]))
            length++;
        var taken = rest[..length].ToString();
        rest = rest[length..].TrimStart();
        return taken;
    }

    private static TimeSpan? UnitOf(string name) => name.ToLowerInvariant() switch
    {
        "ms" or "msec" or "milli" or "millis" or "millisecond" or "milliseconds" => TimeSpan.FromMilliseconds(1),
        "s" or "sec" or "secs" or "second" or "seconds" => TimeSpan.FromSeconds(1),
        "m" or "min" or "mins" or "minute" or "minutes" => TimeSpan.FromMinutes(1),
        "h" or "hr" or "hrs" or "hour" or "hours" => TimeSpan.FromHours(1),
        "d" or "day" or "days" => TimeSpan.FromDays(1),
        _ => null,
    };
}
