using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using System.Text.RegularExpressions;
using Paxos.Remoting;

namespace Paxos.Cli.Input;

internal static class NumberOption
{
    public static Option<int> Create(string name, string description, int byDefault, int min, int max) => new(name)
    {
        Description = description,
        HelpName = "N",
        DefaultValueFactory = _ => byDefault,
        CustomParser = result => Parse(name, result, min, max, isSize: false) ?? byDefault,
    };

    public static Option<int?> CreateOptional(string name, string description, int min, int max) =>
        new(name) { Description = description, HelpName = "N", CustomParser = result => Parse(name, result, min, max, isSize: false) };

    public static Option<int> CreateSize(string name, string description, int byDefault, int max) => new(name)
    {
        Description = description,
        HelpName = "BYTES",
        DefaultValueFactory = _ => byDefault,
        CustomParser = result => Parse(name, result, 1, max, isSize: true) ?? byDefault,
    };

    private static int? Parse(string name, ArgumentResult result, int min, int max, bool isSize)
    {
        if (result.Tokens is not [{ Value: var text }])
            return null;
        if ((TypedNumber.Parse(text) ?? (isSize ? (ulong?)SettingText.Size(text) : null)) is { } number && number >= (ulong)min && number <= (ulong)max)
            return (int)number;
        result.AddError($"{name}: '{text}' is no whole number from {min} to {max}.{(isSize ? " The units are B, kB, KiB, MB and MiB." : "")}");
        return null;
    }
}

/// <summary>Reads whole numbers as people type them.</summary>
internal static partial class TypedNumber
{
    // Separators only between groups of three digits, because 1,5 is a fraction in many countries.
    [GeneratedRegex(@"^\+?(\d{1,3}([,_]\d{3})+|\d+|\d(\.\d+)?[eE]\d\d?)$", RegexOptions.ECMAScript)]
    private static partial Regex Whole { get; }

    /// <summary>Returns null unless the text is a whole number like 10000, 10,000, 10_000 or 1e4. It may have quotes, as an ETag has.</summary>
    public static ulong? Parse(string text)
    {
        var typed = text.Trim().Trim('"');
        var styles = NumberStyles.AllowLeadingSign | NumberStyles.AllowThousands | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;
        return Whole.IsMatch(typed) && ulong.TryParse(typed.Replace('_', ','), styles, CultureInfo.InvariantCulture, out var number) ? number : null;
    }
}
