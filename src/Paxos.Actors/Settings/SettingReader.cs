using System.Globalization;
using Akka.Configuration;
using Paxos.Actors.Exceptions;
using Paxos.Protocol;

namespace Paxos.Actors.Settings;

internal sealed class SettingReader(Config section, string path)
{
    public string Id(string setting) => section.GetString(setting) switch
    {
        null or "" => throw Wrong(setting, "is not set"),
        var text when !NodeId.IsValid(text) =>
            throw Wrong(setting, $"is '{text}'. Use 1 to {NodeId.MaxLength} characters of a-z A-Z 0-9 - _ ."),
        var text => text,
    };

    public string Text(string setting) => section.GetString(setting) ?? throw Wrong(setting, "is not a text. Write it in quotes");

    public IReadOnlyList<string> Texts(string setting)
    {
        try
        {
            return [.. section.GetStringList(setting)];
        }
        catch (Exception e) when (IsMistake(e) || e is NullReferenceException)
        {
            throw Wrong(setting, "is not a list of texts. Write [\"...\", \"...\"]");
        }
    }

    /// <param name="unset">The value if the setting is missing.</param>
    public bool Flag(string setting, bool unset = false)
    {
        try
        {
            return section.GetBoolean(setting, unset);
        }
        catch (Exception e) when (IsMistake(e))
        {
            throw Wrong(setting, $"is neither on nor off ({e.Message})");
        }
    }

    public Config Section(string setting)
    {
        Config? found;
        try
        {
            found = section.GetConfig(setting);
        }
        // Akka throws this if the value is not a section, but the defaults have a section of this name.
        catch (NullReferenceException)
        {
            found = null;
        }
        return found?.Root.IsObject() == true ? found : throw Wrong(setting, "is not a section. Write its settings between { and }");
    }

    public TimeSpan Duration(string setting)
    {
        TimeSpan duration;
        try
        {
            duration = section.GetTimeSpan(setting, null, allowInfinite: false);
        }
        catch (Exception e) when (IsMistake(e))
        {
            throw Wrong(setting, $"is not a duration. Write a number and a unit, like 500ms or 5s ({e.Message})");
        }
        return duration > TimeSpan.Zero ? duration : throw Wrong(setting, "must be longer than 0");
    }

    /// <summary>Returns null for the word "auto".</summary>
    public TimeSpan? DurationOrAuto(string setting) => Text(setting) == "auto" ? null : Duration(setting);

    public int AtLeastOne(string setting) => Number(setting, 1, int.MaxValue);

    /// <summary>Reads a size. If it has its default value, it is at most a share of the memory.</summary>
    public int Bytes(string setting, long byDefault, int divisor) =>
        AtLeastOne(setting) is var bytes && bytes == byDefault ? (int)MemoryBudget.Share(bytes, divisor) : bytes;

    /// <summary>Reads a size that may exceed 2 GiB. Returns null for the word "auto".</summary>
    public long? BytesOrAuto(string setting) => Text(setting) switch
    {
        "auto" => null,
        var text when long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var bytes) && bytes > 0 => bytes,
        var text => throw Wrong(setting, $"is '{text}'. Use auto, or a number of bytes, 1 or more, without a unit"),
    };

    public int Number(string setting, int min, int max)
    {
        int number;
        try
        {
            number = section.GetInt(setting);
        }
        catch (Exception e) when (IsMistake(e))
        {
            throw Wrong(setting, $"is not a whole number ({e.Message})");
        }
        if (number < min)
            throw Wrong(setting, string.Create(CultureInfo.InvariantCulture, $"is {number}, but must be {min} or more"));
        return number <= max ? number : throw Wrong(setting, string.Create(CultureInfo.InvariantCulture, $"is {number}, but must be {max} or less"));
    }

    // Akka throws different exceptions if a value has the wrong type.
    private static bool IsMistake(Exception e) =>
        e is FormatException or OverflowException or ArgumentException or NotSupportedException or ConfigurationException;

    public PaxosConfigurationException Wrong(string setting, string what) => Wrong(path, setting, what);

    public static PaxosConfigurationException Wrong(string path, string setting, string what) => new($"The setting {path}.{setting} {what}.");
}
