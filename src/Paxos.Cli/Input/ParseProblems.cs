using System.CommandLine;
using System.CommandLine.Parsing;
using Paxos.Actors.Settings;
using Paxos.Remoting;

namespace Paxos.Cli.Input;

/// <summary>Names the cause of a command line that is wrong.</summary>
internal static class ParseProblems
{
    // The words of etcdctl and of other tools.
    private static readonly Dictionary<string, string> Synonyms = new(StringComparer.OrdinalIgnoreCase)
    {
        ["put"] = "set",
        ["del"] = "delete",
        ["rm"] = "delete",
        ["ls"] = "get --prefix",
        ["transaction"] = "txn",
        ["lease"] = "session",
        ["grant"] = "open",
        ["keep-alive"] = "renew",
        ["revoke"] = "close",
        ["endpoint"] = "health",
        ["snapshot"] = "backup",
        ["move-leader"] = "leader transfer",
        ["--cacert"] = "--authority",
        ["--cert"] = "--certificate",
        ["--token"] = "--token-file",
        ["--data-dir"] = "--data",
        ["--name"] = "--id",
        ["--initial-cluster"] = "--members",
        ["--count-only"] = "--count",
        ["--print-value-only"] = "--raw",
        ["--rev"] = "--from",
        ["--lease"] = "--session",
        ["--write-out"] = "--json",
        ["-w"] = "--json",
    };

    public static string Error(ParseResult parsed)
    {
        var command = parsed.CommandResult.Command;
        if (parsed.UnmatchedTokens.Count > 0)
            return Unmatched(parsed);
        if (command.Arguments.FirstOrDefault(argument => argument.Arity.MinimumNumberOfValues > 0 && parsed.GetResult(argument) is null or { Tokens.Count: 0 }) is { } missing)
            return $"{missing.Name} is missing.";
        if (command.Action is null && command.Subcommands.Count > 0)
            return $"the subcommand is missing: {string.Join(", ", command.Subcommands.Select(sub => sub.Name))}.";
        return parsed.Errors[0].SymbolResult switch
        {
            OptionResult { Implicit: false, Tokens.Count: 0, Option: var lacking } => $"{lacking.Name} needs a value: {lacking.Name} {lacking.HelpName}.",
            OptionResult { Tokens.Count: > 1, Option: var repeated } => $"{repeated.Name} is there more than once.",
            _ => parsed.Errors[0].Message,
        };
    }

    public static string NoOption(ParseResult parsed, string word)
    {
        var (command, name) = (parsed.CommandResult.Command, word.Split('=')[0]);
        var others = TypedArguments.AllBelow(parsed.RootCommandResult.Command)
            .Where(other => other != command && other.Options.Any(option => option.Name == name)).Select(other => other.Name).Distinct().ToList();
        if (others.Count > 0 && command.Action is null)
            return $"{name} needs a command, such as '{others[0]}'.";
        var hint = Hint(name, [.. command.Options.Select(option => option.Name)]);
        return others.Count > 0 && hint == ""
            ? $"this command has no option '{name}'. These have it: {string.Join(", ", others)}."
            : $"there is no option '{name}'.{hint}";
    }

    private static string Unmatched(ParseResult parsed)
    {
        var (command, unknown) = (parsed.CommandResult.Command, parsed.UnmatchedTokens[0]);
        var beforeDashes = parsed.Tokens.TakeWhile(token => token.Type != TokenType.DoubleDash).Select(token => token.Value).ToList();
        // The parser takes an unknown option for an argument, and may then blame a later word.
        var suspects = DoubtfulInput.OptionsTakenAsArguments(parsed).Select(each => each.Word)
            .Concat(parsed.UnmatchedTokens.Where(DoubtfulInput.LooksLikeOption).Intersect(beforeDashes));
        if (suspects.FirstOrDefault() is { } option)
            return NoOption(parsed, option);
        foreach (var flag in command.Options.Where(each => each.ValueType == typeof(bool)))
        {
            if (beforeDashes.SkipWhile(word => word != flag.Name).ElementAtOrDefault(1) is { } next && SettingText.Flag(next) is not null && !bool.TryParse(next, out _))
                return $"{flag.Name} takes no value after a space. Leave out '{next}', or write {flag.Name}={next}.";
        }
        return command.Subcommands.Count > 0
            ? $"there is no command '{unknown}'.{Hint(unknown, [.. command.Subcommands.Select(sub => sub.Name)])}"
            : $"'{unknown}' is one argument too many. If an argument contains spaces, put it in quotes.";
    }

    private static string Hint(string word, List<string> known) =>
        Synonyms.TryGetValue(word, out var ours) && known.Contains(ours.Split(' ')[0]) ? $" Did you mean '{ours}'?" : Spelling.Hint(word, known);
}
