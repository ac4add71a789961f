using System.CommandLine;
using System.CommandLine.Parsing;
using Paxos.Remoting;

namespace Paxos.Node.Commands;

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
