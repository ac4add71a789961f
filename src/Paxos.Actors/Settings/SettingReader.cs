using System.Globalization;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using Paxos.Actors.Exceptions;
using Paxos.Protocol;
using Paxos.Remoting;

namespace Paxos.Actors.Settings;

/// <summary>Reads the settings of a section in the forms of <see cref="SettingText"/>. Each error names its setting.</summary>
internal sealed class SettingReader(Config section, string path)
{
    public string Id(string setting) => Scalar(setting) switch
    {
        null or "" => throw Wrong(setting, "is not set"),
        var text when !NodeId.IsValid(text) =>
            throw Wrong(setting, $"is '{text}'. Use 1 to {NodeId.MaxLength} characters of a-z A-Z 0-9 - _ ."),
        var text => text,
    };

    public string Text(string setting) => SettingText.Unquoted(Literal(setting));

    /// <summary>Reads a text with any quotes that HOCON has left around it.</summary>
    public string Literal(string setting) => Value(setting)?.GetString() ?? throw Wrong(setting, "is not a text. Write it in quotes");

    /// <summary>Reads one word of an enumeration, in lower case.</summary>
    public string Word(string setting) => Text(setting).ToLowerInvariant();

    /// <summary>Reads words of an enumeration, in lower case.</summary>
    public IReadOnlyList<string> Words(string setting) => [.. Texts(setting).Select(word => word.ToLowerInvariant())];

    public IReadOnlyList<string> Texts(string setting) =>
        TextsOf(Value(setting)) ?? throw Wrong(setting, "is not a list of texts. Write [\"...\", \"...\"]");

    /// <summary>Reads a list, or a text with commas between its items. Returns null for any other value.</summary>
    public static IReadOnlyList<string>? TextsOf(HoconValue? value)
    {
        if (value is null || value.IsString())
            return Split(value?.GetString() ?? "");
        var items = value.IsObject() ? null : value.GetArray().Select(item => item.GetString()).ToList();
        return items is null || items.Exists(item => item is null) ? null : [.. items.Select(SettingText.Unquoted)];
    }

    public static IReadOnlyList<string> Split(string items) =>
    [
        .. items.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Select(item => item.Trim('\'', '"').Trim()),
    ];

    /// <param name="unset">The value if the setting is missing.</param>
    public bool Flag(string setting, bool unset = false) => Value(setting) is null
        ? unset
        : SettingText.Flag(Scalar(setting) ?? "") ?? throw Wrong(setting, $"is neither on nor off ({Shown(setting)})");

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

    /// <summary>Reads a duration that only drives local timers, and clamps it.</summary>
    /// <param name="limit">Null: <see cref="TimerLimits.Schedule"/>, which is too long for a timer of .NET.</param>
    public TimeSpan Timer(string setting, TimeSpan? limit = null) => TimerLimits.Clamp(Duration(setting), limit ?? TimerLimits.Schedule);

    /// <summary>Reads a duration exactly. The caller must cope with any length.</summary>
    public TimeSpan Duration(string setting) => SettingText.Duration(Scalar(setting) ?? "") switch
    {
        null => throw Wrong(setting, $"is not a duration. Write a number and a unit, like 500ms or 5s ({Shown(setting)})"),
        { Ticks: > 0 } duration => duration,
        _ => throw Wrong(setting, "must be longer than 0"),
    };

    /// <summary>Returns null for the word "auto".</summary>
    public TimeSpan? DurationOrAuto(string setting) => Word(setting) == "auto" ? null : Duration(setting);

    public int AtLeastOne(string setting) => Number(setting, 1, int.MaxValue);

    /// <summary>Returns null for the word "auto".</summary>
    public int? AtLeastOneOrAuto(string setting) => Word(setting) == "auto" ? null : AtLeastOne(setting);

    /// <summary>Reads a size that yields to the memory budget unless somebody has set it.</summary>
    public ByteSetting Bytes(string setting) => new(AtLeastOne(setting), IsUnset(setting));

    /// <summary>Reads a size that yields to the memory budget if it has this value, also if somebody has set it so.</summary>
    public ByteSetting Bytes(string setting, long byDefault) => new(AtLeastOne(setting), AtLeastOne(setting) == byDefault);

    /// <summary>
    /// Returns true if the value is the one in reference.conf itself, and not an equal one. A fallback shares its values.
    /// </summary>
    public bool IsUnset(string setting) => ReferenceEquals(Value(setting), PaxosSettings.Defaults().GetValue($"{path}.{setting}"));

    /// <summary>Reads a size that may exceed 2 GiB. Returns null for the word "auto".</summary>
    public long? BytesOrAuto(string setting) => Word(setting) switch
    {
        "auto" => null,
        var text when SettingText.Size(text) is > 0 and var bytes => bytes,
        _ => throw Wrong(setting, $"is '{Text(setting)}'. Use auto, or a size of 1 byte or more, like 1048576 or 512MiB"),
    };

    /// <summary>Reads a whole number. If the name of the setting says that it counts bytes, the number may have a unit.</summary>
    public int Number(string setting, int min, int max)
    {
        var text = Scalar(setting) ?? "";
        var number = setting.Contains("bytes", StringComparison.Ordinal)
            ? SettingText.Size(text) ?? throw Wrong(setting, $"is not a whole number of bytes. Write it like 1048576 or 1MiB ({Shown(setting)})")
            : SettingText.Whole(text) ?? throw Wrong(setting, $"is not a whole number. Write only digits ({Shown(setting)})");
        if (number < min)
            throw Wrong(setting, string.Create(CultureInfo.InvariantCulture, $"is {number}, but must be {min} or more"));
        return number <= max ? (int)number : throw Wrong(setting, string.Create(CultureInfo.InvariantCulture, $"is {number}, but must be {max} or less"));
    }

    private HoconValue? Value(string setting)
    {
        var dot = setting.LastIndexOf('.');
        return dot > 0 && Value(setting[..dot])?.IsObject() == false
            ? throw Wrong(setting[..dot], "is not a section. Write its settings between { and }")
            : section.GetValue(setting);
    }

    private string? Scalar(string setting) => Value(setting)?.GetString() is { } text ? SettingText.Unquoted(text) : null;

    private string Shown(string setting) => Value(setting) switch
    {
        null => "it is not set",
        var value when value.IsObject() => "it is a section",
        var value when !value.IsString() => "it is a list",
        var value => $"it is '{value.GetString() ?? "null"}'",
    };

    public PaxosConfigurationException Wrong(string setting, string what) => Wrong(path, setting, what);

    public static PaxosConfigurationException Wrong(string path, string setting, string what) => new($"The setting {path}.{setting} {what}.");
}
