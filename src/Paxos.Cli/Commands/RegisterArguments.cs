using System.CommandLine;
using System.CommandLine.Parsing;
using Paxos.Actors.Registers;

namespace Paxos.Cli.Commands;

internal static class RegisterArguments
{
    private const string KeyHelp = "Key of the register, like t-shirt/color (1 to 512 bytes)";

    public static Argument<string> Key() => new("KEY") { Description = KeyHelp };

    public static Argument<string?> OptionalKey() => new("KEY") { Description = KeyHelp, Arity = ArgumentArity.ZeroOrOne };

    public static Option<string?> Prefix(string description) => new("--prefix") { Description = description, HelpName = "P", Arity = ArgumentArity.ZeroOrOne };

    public static Option<bool> Raw() => new("--raw") { Description = "Print the exact bytes of the value, without a line break" };

    public static DurationOption Ttl() =>
        new("--ttl", "Delete the register after this time, like 10s or 5m", TimeSpan.FromTicks(1), TimeSpan.MaxValue);

    public static Argument<string> Value() => new("VALUE") { Description = "Value to write (up to 1048576 bytes). Use - to read it from standard input" };

    public static Option<string?> IfVersion() => new("--if-version") { Description = "Only if the register has this version", HelpName = "N" };

    public static Option<ulong?> Session() => PositiveOption("--session", "ID", "Delete the register when this session ends, see 'paxos session'");

    public static Option<ulong?> Fence() => PositiveOption("--fence", "TOKEN", "Only if no higher fencing token was used on this key");

    private static ulong? Positive(string name, ArgumentResult result)
    {
        if (TypedNumber.Parse(result.Tokens[0].Value) is > 0 and var number)
            return number;
        result.AddError($"{name}: '{result.Tokens[0].Value}' must be a positive integer.");
        return null;
    }

    /// <summary>Also takes etcdctl's order, <c>KEY --prefix</c>.</summary>
    /// <exception cref="UsageException">Both or none are given, or the key is not valid.</exception>
    public static (string What, bool IsPrefix) KeyOrPrefix(ParseResult parsed, Argument<string?> key, Option<string?> prefix)
    {
        if (parsed.GetResult(prefix) is null && parsed.GetValue(key) is { } name)
            return (ArgumentText.Name("KEY", name), false);
        if (((string?[])[parsed.GetValue(key), parsed.GetValue(prefix)]).OfType<string>().ToList() is not [var start])
            throw new UsageException("give either KEY or --prefix P. For all registers, write --prefix \"\".");
        if (start.StartsWith('/') || start.Contains("//", StringComparison.Ordinal) || start.Any(char.IsControl))
            Terminal.Of(parsed).Doubt($"no key can begin with '{start}'. A key has no leading slash, no two slashes in a row, and no control character.");
        DoubtfulInput.Wildcard(parsed, key, start);
        return (start, true);
    }

    public static ulong Version(string argument, string text) => TypedNumber.Parse(text) switch
    {
        > 0 and var version => version,
        var other => throw new UsageException(
            $"{argument}: '{text}' is no version: give a whole number from 1, as 'paxos get KEY --version' prints it."
            + (other == 0 ? " For a register that must not exist yet, use 'paxos set --if-absent'." : "")),
    };

    // "-" reads standard input.
    public static async Task<byte[]> ReadValueAsync(Terminal terminal, string text, CancellationToken ct)
    {
        if (text != "-")
            return ArgumentText.Value("VALUE", text, IRegisterStore.MaxValueBytes);
        // The program before the pipe has probably failed.
        return await terminal.ReadInputAsync(IRegisterStore.MaxValueBytes, ct) is [_, ..] piped
            ? piped
            : throw new UsageException("the standard input is empty, so nothing was written. For an empty value, give \"\" as VALUE.");
    }

    public static string Print(ReadOnlyMemory<byte>? value) =>
        value is not { } bytes ? "" : ArgumentText.Text(bytes.Span) ?? $"({bytes.Length} bytes that are not UTF-8: --json prints them)";

    private static Option<ulong?> PositiveOption(string name, string helpName, string description) =>
        new(name) { Description = description, HelpName = helpName, CustomParser = result => Positive(name, result) };
}
