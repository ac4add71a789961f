using Akka.Configuration;

namespace Paxos.Remoting;

/// <summary>Reads the settings that the transport needs before a node has started, in the forms of <see cref="SettingText"/>.</summary>
internal sealed class TransportReader(Config config)
{
    public bool Flag(string setting, bool unset = false) => Read(setting, unset, SettingText.Flag, "is neither on nor off");

    public TimeSpan Duration(string setting, TimeSpan unset) => Read(
        setting,
        unset,
        text => text == "infinite" ? Timeout.InfiniteTimeSpan : SettingText.Duration(text) is { Ticks: > 0 } duration ? duration : (TimeSpan?)null,
        "is not a duration longer than 0. Write a number and a unit, like 500ms or 5s");

    public int Number(string setting, int unset) => Read(
        setting,
        unset,
        text => SettingText.Whole(text) is >= int.MinValue and <= int.MaxValue and var number ? (int)number : null,
        "is not a whole number");

    /// <summary>Returns the path that was meant, unless the literal path exists. Empty: the setting has none.</summary>
    public string File(string setting)
    {
        if (config.GetValue(setting) is { IsEmpty: false } value && !value.IsString())
            throw Wrong(setting, "is not a text. Write one path in quotes");
        var typed = config.GetString(setting) ?? "";
        if (Path.Exists(typed))
            return typed;
        return typed.Any(char.IsControl)
            ? throw Wrong(setting, @"has a control character. In quotes, a backslash begins an escape such as \t or \n. Write / or \\ in a path")
            : SettingText.Path(typed);
    }

    private T Read<T>(string setting, T unset, Func<string, T?> parse, string problem)
        where T : struct =>
        config.GetValue(setting) is { } value ? parse(value.GetString() ?? "") ?? throw Wrong(setting, problem) : unset;

    private static ConfigurationException Wrong(string setting, string what) => new($"The setting {setting} {what}.");
}
