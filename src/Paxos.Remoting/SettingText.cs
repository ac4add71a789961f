using System.Globalization;

namespace Paxos.Remoting;

/// <summary>Parses the values of settings in the forms that people write. A parser returns null if the text has no clear meaning.</summary>
internal static class SettingText
{
    /// <summary>Returns the text without white space and one pair of quotes around it. HOCON itself removes only straight double quotes.</summary>
    public static string Unquoted(string text) =>
        text.Trim() is (['"', .., '"'] or ['\'', .., '\''] or ['“' or '„', .., '”' or '“'] or ['‘', .., '’']) and var quoted
            ? quoted[1..^1]
            : text.Trim();

    /// <summary>Returns the path without quotes around it, and with the home directory in place of a leading <c>~</c>.</summary>
    public static string Path(string typed)
    {
        var path = Unquoted(typed) is var bare && bare != typed.Trim() ? bare : typed;
        var isInHome = path == "~" || path.StartsWith("~/", StringComparison.Ordinal)
            || (OperatingSystem.IsWindows() && path.StartsWith(@"~\", StringComparison.Ordinal));
        var home = isInHome ? Environment.GetFolderPath(Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify) : "";
        return home.Length > 0 ? home + path[1..] : path;
    }

    public static bool? Flag(string text) => Unquoted(text).ToLowerInvariant() switch
    {
        "on" or "true" or "yes" or "1" => true,
        "off" or "false" or "no" or "0" => false,
        _ => null,
    };

    public static long? Whole(string text) =>
        long.TryParse(Unquoted(text), NumberStyles.Integer, CultureInfo.InvariantCulture, out var number) ? number : null;

    /// <summary>Parses a number of bytes. As in HOCON, kB is 1,000 bytes, and both K and KiB are 1,024.</summary>
    public static long? Size(string text)
    {
        if (Whole(text) is { } bytes)
            return bytes;
        var rest = Unquoted(text);
        if (TakeQuantity(ref rest) is not var (number, unit) || rest.Length > 0 || BytesOf(unit) is not { } factor || number > long.MaxValue / factor)
            return null;
        return factor > 1 || decimal.IsInteger(number) ? (long)(number * factor) : null;
    }

    /// <summary>Parses <c>1.5s</c>, <c>10 sec</c>, <c>1m30s</c> or <c>00:00:05</c>. Only 0 needs no unit.</summary>
    public static TimeSpan? Duration(string text)
    {
        var rest = Unquoted(text);
        // 05:00 could be five hours or five minutes.
        if (rest.Contains(':'))
            return rest.Split(':') is [var hours, var minutes, var seconds] ? Clock(hours, minutes, seconds) : null;
        if (BareNumber(rest) is { } bare)
            return bare == 0 ? TimeSpan.Zero : null;
        var ticks = 0.0;
        do
        {
            if (TakeQuantity(ref rest) is not var (number, unit) || TicksOf(unit) is not { } factor)
                return null;
            ticks += (double)number * factor;
        }
        while (rest.Length > 0);
        return FromTicks(ticks);
    }

    /// <summary>Like <see cref="Duration"/>, but a number without a unit is seconds, as on command lines and in HTTP.</summary>
    /// <remarks>With the unit appended, a sign, an exponent and a comma are refused. <c>1,5</c> would otherwise be 15.</remarks>
    public static TimeSpan? Seconds(string text) => Duration(Unquoted(text) is var bare && BareNumber(bare) is not null ? bare + "s" : text);

    /// <summary>Parses a number without a unit, in every form that Akka takes for milliseconds.</summary>
    public static double? BareNumber(string text) =>
        double.TryParse(Unquoted(text), NumberStyles.Float | NumberStyles.AllowThousands, CultureInfo.InvariantCulture, out var number) ? number : null;

    // .NET would read 24:00:00 as 24 days. Its own format puts the days before a dot, but 1.5:00:00 could also be 1.5 hours.
    private static TimeSpan? Clock(string hours, string minutes, string seconds) => hours.Split('.') switch
    {
        [_] => Duration($"{hours}h{minutes}m{seconds}s"),
        [var days, { Length: 2 } rest] => Duration($"{days}d{rest}h{minutes}m{seconds}s"),
        _ => null,
    };

    private static TimeSpan? FromTicks(double ticks) => Math.Abs(ticks) < long.MaxValue ? TimeSpan.FromTicks((long)Math.Round(ticks)) : null;

    // Removes a number and its unit from the start of the text.
    private static (decimal Number, string Unit)? TakeQuantity(ref string text)
    {
        var digits = 0;
        while (digits < text.Length && (char.IsAsciiDigit(text[digits]) || text[digits] == '.'))
            digits++;
        if (!decimal.TryParse(text.AsSpan(0, digits), NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number))
            return null;
        var rest = text[digits..].TrimStart();
        var letters = 0;
        while (letters < rest.Length && char.IsLetter(rest[letters]))
            letters++;
        text = rest[letters..].TrimStart();
        return (number, rest[..letters].ToLowerInvariant());
    }

    private static double? TicksOf(string unit) => unit switch
    {
        "ns" or "nano" or "nanos" or "nanosecond" or "nanoseconds" => 1.0 / TimeSpan.NanosecondsPerTick,
        "us" or "µs" or "micro" or "micros" or "microsecond" or "microseconds" => TimeSpan.TicksPerMicrosecond,
        "ms" or "msec" or "msecs" or "milli" or "millis" or "millisecond" or "milliseconds" => TimeSpan.TicksPerMillisecond,
        "s" or "sec" or "secs" or "second" or "seconds" => TimeSpan.TicksPerSecond,
        "m" or "min" or "mins" or "minute" or "minutes" => TimeSpan.TicksPerMinute,
        "h" or "hr" or "hrs" or "hour" or "hours" => TimeSpan.TicksPerHour,
        "d" or "day" or "days" => TimeSpan.TicksPerDay,
        _ => null,
    };

    private static long? BytesOf(string unit) => unit switch
    {
        "b" or "byte" or "bytes" => 1,
        "kb" => 1_000,
        "mb" => 1_000_000,
        "gb" => 1_000_000_000,
        "tb" => 1_000_000_000_000,
        "k" or "ki" or "kib" => 1L << 10,
        "m" or "mi" or "mib" => 1L << 20,
        "g" or "gi" or "gib" => 1L << 30,
        "t" or "ti" or "tib" => 1L << 40,
        _ => null,
    };
}
