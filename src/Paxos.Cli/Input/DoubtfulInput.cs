using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Parsing;

namespace Paxos.Cli.Input;

/// <summary>Finds input that parses, but that a command would ignore or have to guess. No write runs with such input.</summary>
internal static class DoubtfulInput
{
    // A node has its own rules for its settings, and the simulators change no data.
    private static readonly string[] Lenient =
    [
        "", "get", "wait", "watch", "status", "health", "members", "healing", "users list", "session list", "doctor", "completion",
        "node", "scenario", "check", "torture",
    ];

    /// <summary>Returns whether the command changes a cluster or files. A command that is not listed counts as a write.</summary>
    public static bool IsWrite(IReadOnlyList<string> path) => path is not ["list", ..] && !Lenient.Contains(string.Join(' ', path));

    /// <param name="args">The words as the user has typed them.</param>
    /// <exception cref="UsageException">The command writes, and its line is doubtful.</exception>
    public static void Check(ParseResult parsed, string[] args, Terminal terminal)
    {
        if (parsed.Action is HelpAction)
            return;
        // The last words of a lock are those of another program.
        var command = parsed.CommandResult.Command;
        var foreign = TypedArguments.RunsProgram(command) ? parsed.GetResult(command.Arguments[^1])?.Tokens.Count ?? 0 : 0;
        foreach (var (argument, word) in OptionsTakenAsArguments(parsed).Where(_ => foreign == 0))
            terminal.Doubt($"{ParseProblems.NoOption(parsed, word)} If it is {argument.Name}, put -- before it, after all options.");
        foreach (var result in parsed.CommandResult.Children)
        {
            if (result is OptionResult { Implicit: false } option && terminal.IsWrite)
                CheckOption(option, args[..^foreign]);
            if (result is OptionResult { Option: PathOption } or ArgumentResult { Argument: PathArgument } && result.Tokens is [var path])
                Paths.DoubtDash(path.Value, terminal.Doubt);
        }
    }

    /// <summary>Returns true if a write prints only its help, although it has other words. One of them may be meant as a value.</summary>
    public static bool IsHelpInsteadOfWrite(ParseResult parsed, Terminal terminal) =>
        parsed.Action is HelpAction && terminal.IsWrite && parsed.CommandResult.Children.Any(result =>
            result is ArgumentResult { Tokens.Count: > 0 } or OptionResult { Implicit: false, Option: not HelpOption });

    /// <summary>Doubts each of these options that the user has given.</summary>
    public static void Unused(ParseResult parsed, string because, params Option[] options)
    {
        foreach (var option in options.Where(option => parsed.GetResult(option) is { Implicit: false }))
            Terminal.Of(parsed).Doubt($"{option.Name} has no effect {because}. Leave it out.");
    }

    /// <summary>Doubts a prefix that ends like a pattern of the shell.</summary>
    public static void Wildcard(ParseResult parsed, Argument argument, string prefix)
    {
        if (prefix.EndsWith('*') && !IsLiteral(parsed, argument))
            Terminal.Of(parsed).Doubt($"the * in '{prefix}' is no wildcard. Leave it out, or put -- before a prefix that has it.");
    }

    /// <summary>Returns whether the argument stands after <c>--</c>.</summary>
    public static bool IsLiteral(ParseResult parsed, Argument argument) =>
        parsed.GetResult(argument) is { Tokens: [var token] } && !BeforeDashes(parsed).Contains(token);

    /// <summary>Returns false for negative numbers, a lone dash and the line "-----BEGIN" of a certificate.</summary>
    public static bool LooksLikeOption(string word) => word switch
    {
        ['-', '-', '-', ..] => word is [_, _, _, var letter, ..] && char.IsLetter(letter),
        ['-' or '\u2013' or '\u2014', '-', _, ..] => true,
        ['-' or '\u2013' or '\u2014', var letter, ..] => char.IsLetter(letter),
        _ => false,
    };

    public static IEnumerable<(Argument Argument, string Word)> OptionsTakenAsArguments(ParseResult parsed)
    {
        var beforeDashes = BeforeDashes(parsed);
        return from result in parsed.CommandResult.Children.OfType<ArgumentResult>()
               from token in result.Tokens
               where beforeDashes.Contains(token) && LooksLikeOption(token.Value)
               select (result.Argument, token.Value);
    }

    // The parser takes the next word for the value, also if the value was a variable of the shell that is not set.
    private static void CheckOption(OptionResult result, string[] args)
    {
        var name = result.Option.Name;
        if (result.IdentifierTokenCount > 1 && !result.Option.ValueType.IsArray)
            throw new UsageException($"{name} is there more than once.");
        if (args.TakeWhile(word => word != "--").Contains($"{name}="))
            throw new UsageException($"{name}= has no value. For an empty one, write {name} \"\".");
        var values = result.Tokens.Select(token => token.Value);
        if (values.FirstOrDefault(value => (value == "--" || LooksLikeOption(value)) && !args.Contains($"{name}={value}")) is { } word)
            throw new UsageException($"{name} needs a value, and '{word}' looks like an option. If it is the value, write {name}={word}.");
    }

    private static HashSet<Token> BeforeDashes(ParseResult parsed) =>
        parsed.Tokens.TakeWhile(token => token.Type != TokenType.DoubleDash).ToHashSet<Token>(ReferenceEqualityComparer.Instance);
}
