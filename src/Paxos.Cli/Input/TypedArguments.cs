using System.CommandLine;
using Paxos.Actors.Settings;
using Paxos.Remoting;

namespace Paxos.Cli.Input;

/// <summary>Rewrites the ordinary forms of a command line into the one that the parser knows.</summary>
internal static class TypedArguments
{
    /// <summary>The command whose last argument is another program with its own words.</summary>
    public const string ProgramCommand = "lock";

    /// <summary>Returns true for <see cref="ProgramCommand"/>, and false for a subcommand with the same name.</summary>
    public static bool RunsProgram(Command command) => command.Name == ProgramCommand && command.Parents.All(parent => parent is RootCommand);

    public static ParseResult Parse(RootCommand root, string[] args)
    {
        var (command, path, rest) = FindCommand(root, args);
        if (RunsProgram(command))
            SeparateProgram(command, rest);
        var parsed = ParseAsIs(root, [.. path, .. Rewrite(rest, word => WithPlainFlag(command, word))]);
        // A read may take a word that looks like an option as its argument, so words are respelled only after an error.
        return parsed.Errors.Count == 0
            ? parsed
            : ParseAsIs(root, [.. path, .. Rewrite(rest, word => WithPlainFlag(command, Respelled(command, word)))]);
    }

    /// <summary>Returns the command that the words name, its names, and all other words in their order.</summary>
    public static (Command Command, List<string> Path, List<string> Others) FindCommand(RootCommand root, IReadOnlyList<string> args)
    {
        Command command = root;
        List<string> path = [], rest = [], help = [];
        var next = 0;
        for (; next < args.Count && command.Subcommands.Count > 0; next++)
        {
            var word = args[next];
            // Before a command, "--" has nothing to protect. It is left over from 'dotnet run --'.
            if (word == "--")
                continue;
            if (word.StartsWith('-'))
            {
                rest.Add(word);
                if (next + 1 < args.Count && !args[next + 1].StartsWith('-') && TakesValue(command, word, args[next + 1]))
                    rest.Add(args[++next]);
            }
            else if (Subcommand(command, word) is { } below)
            {
                path.Add((command = below).Name);
            }
            else if (Is(word, "help"))
            {
                help = ["--help"];
            }
            else if (command == root && Is(word, "version"))
            {
                rest.Add("--version");
            }
            // 'members list' means 'members', unless a subcommand follows. Any other word ends the search.
            else if (command.Action is null || !Is(word, "list") || args.Skip(next).Any(later => Subcommand(command, later) is not null))
            {
                break;
            }
        }
        // An unknown command must be reported, and not answered with the help of its parent.
        var isUnknown = command.Subcommands.Count > 0 && next < args.Count;
        return (command, path, isUnknown ? [.. args.Skip(next).Take(1)] : [.. help, .. rest, .. args.Skip(next)]);
    }

    public static IEnumerable<Command> AllBelow(Command command) => command.Subcommands.SelectMany(below => AllBelow(below).Prepend(below));

    // Without these settings, an argument that begins with '@' would be read as a file with more arguments.
    private static ParseResult ParseAsIs(RootCommand root, string[] args) =>
        root.Parse(args, new ParserConfiguration { ResponseFileTokenReplacer = null, EnablePosixBundling = false });

    private static IEnumerable<string> Rewrite(List<string> words, Func<string, string> rewrite)
    {
        var options = words.TakeWhile(word => word != "--").ToList();
        return options.Select(rewrite).Concat(words.Skip(options.Count));
    }

    // Puts "--" before the second argument. It names another program, and all later words belong to that program.
    private static void SeparateProgram(Command command, List<string> words)
    {
        var hasName = false;
        for (var i = 0; i < words.Count && words[i] != "--"; i++)
        {
            if (words[i].StartsWith('-'))
            {
                if (words[i].Contains('=') || i + 1 == words.Count || words[i + 1] == "--" || Find(command, words[i]) is not { } option)
                    continue;
                // As the last word, "true" is the program.
                if (option.ValueType != typeof(bool) || (i + 2 < words.Count && bool.TryParse(words[i + 1], out _)))
                    i++;
            }
            else if (hasName)
            {
                words.Insert(i, "--");
                return;
            }
            else
            {
                hasName = true;
            }
        }
    }

    private static Command? Subcommand(Command command, string word) => command.Subcommands.FirstOrDefault(below => Is(word, below.Name));

    // The command is not known yet, so the option may belong to any command below this one.
    private static bool TakesValue(Command command, string word, string following)
    {
        if (word.Contains('='))
            return false;
        var options = AllBelow(command).Prepend(command).Select(each => Find(each, word)).OfType<Option>().ToList();
        if (options.Count > 0 && options.TrueForAll(option => option.Arity.MinimumNumberOfValues > 0))
            return true;
        if (Subcommand(command, following) is not null || Is(following, "help"))
            return false;
        var isFlag = options.Count > 0 && options.TrueForAll(option => option.ValueType == typeof(bool) || option.Arity.MaximumNumberOfValues == 0);
        return !isFlag || bool.TryParse(following, out _);
    }

    // Another letter case, underscores, one dash as in Go, or the long dash of a word processor.
    private static Option? Find(Command command, string word) => word is ['-' or '\u2013' or '\u2014', ..]
        ? command.Options.FirstOrDefault(option => SettingNames.Letters(word.Split('=')[0]) == SettingNames.Letters(option.Name))
        : null;

    private static string Respelled(Command command, string word) =>
        Find(command, word) is { } option ? option.Name + (word.IndexOf('=') is >= 0 and var equals ? word[equals..] : "") : word;

    // The parser would take any other word after the equals sign or colon of a flag for an argument.
    private static string WithPlainFlag(Command command, string word)
    {
        if (word.Split(['=', ':'], 2) is not [var name, var value]
            || !command.Options.Any(option => option.Name == name && option.ValueType == typeof(bool)))
            return word;
        return $"{name}={SettingText.Flag(value) ?? throw new UsageException($"{name} is on or off, and cannot be '{value}'.")}";
    }

    private static bool Is(string word, string name) => word.Equals(name, StringComparison.OrdinalIgnoreCase);
}
