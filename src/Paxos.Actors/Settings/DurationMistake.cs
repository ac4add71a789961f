using Akka.Configuration.Hocon;
using Paxos.Remoting;

namespace Paxos.Actors.Settings;

/// <summary>Explains why a duration in HOCON is refused. Each method returns null if it finds no mistake.</summary>
internal static class DurationMistake
{
    /// <summary>HOCON takes a bare number for milliseconds, but most people mean seconds.</summary>
    public static string? WithoutUnit(string setting, string? text) => SettingText.BareNumber(text ?? "") is > 0 and var number
        ? FormattableString.Invariant($"The setting {setting} is {text}, without a unit. Write {number}s for seconds, or {number}ms.")
        : null;

    /// <summary>For a setting that Akka.NET reads. Its own error comes only at the first use, and does not name the setting.</summary>
    public static string? ForAkka(string setting, HoconValue value)
    {
        try
        {
            if (value.GetString() is { } text)
            {
                value.GetTimeSpan();
                return WithoutUnit(setting, text);
            }
        }
        catch (Exception e) when (e is FormatException or OverflowException or ArgumentException)
        {
        }
        return $"The setting {setting} is not a duration that Akka.NET accepts. Write it like 500ms or 5s.";
    }
}
