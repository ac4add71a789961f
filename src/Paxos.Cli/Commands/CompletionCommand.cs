using System.CommandLine;
using Paxos.Actors.Settings;

namespace Paxos.Cli.Commands;

/// <summary><c>paxos completion SHELL</c>. The scripts ask the CLI itself, so they stay right after an upgrade.</summary>
internal static class CompletionCommand
{
    /// <summary>The scripts call this with the words so far. The last word has a colon before it, because PowerShell drops empty arguments.</summary>
    public const string Query = "__complete";

    private static readonly Dictionary<string, string> Scripts = new()
    {
        ["bash"] = """
            _paxos() {
              local IFS=$' \t\n' words line=${COMP_LINE:0:COMP_POINT}
              read -ra words <<<"$line"
              [[ $line != *[[:space:]] ]] || words+=('')
              local last=$((${#words[@]} - 1))
              COMPREPLY=($("${words[0]/#\~/$HOME}" __complete "${words[@]:1:last-1}" ":${words[last]}" 2>/dev/null))
            }
            complete -o default -F _paxos paxos
            """,
        ["zsh"] = """
            #compdef paxos
            _paxos() {
              local -a found
              found=(${(f)"$(${~words[1]} __complete "${(@)words[2,CURRENT-1]}" ":${words[CURRENT]}" 2>/dev/null)"})
              if (( $#found )); then compadd -a found; else _files; fi
            }
            if [[ $funcstack[1] == _paxos ]]; then _paxos "$@"; else compdef _paxos paxos; fi
            """,
        ["powershell"] = """
            Register-ArgumentCompleter -Native -CommandName paxos, paxos.exe -ScriptBlock {
              param($word, $ast, $cursor)
              $before = @($ast.CommandElements | Select-Object -Skip 1 | Where-Object { $_.Extent.EndOffset -lt $cursor } | ForEach-Object { $_.Extent.Text })
              & $ast.GetCommandName() __complete @before ":$word" | ForEach-Object { [System.Management.Automation.CompletionResult]::new($_) }
            }
            """,
    };

    /// <param name="program">The name of the program, in place of paxos.</param>
    public static Command Create(string program)
    {
        var shell = new Argument<string>("SHELL") { Description = string.Join(", ", Scripts.Keys) };
        var command = new Command("completion", "Print a script that completes commands and options in a shell") { shell };
        command.SetAction(parsed =>
        {
            var name = parsed.GetRequiredValue(shell).ToLowerInvariant();
            if (!Scripts.TryGetValue(name == "pwsh" ? "powershell" : name, out var script))
                throw new UsageException($"SHELL: there is no script for '{name}'. Use one of {shell.Description}.{Spelling.Hint(name, Scripts.Keys)}");
            parsed.InvocationConfiguration.Output.Write(script.Replace("paxos", program, StringComparison.Ordinal) + "\n");
            return ExitCode.Done;
        });
        return command;
    }

    /// <summary>Prints the candidates for the last word. If there are none, the shell offers files.</summary>
    public static int Answer(RootCommand root, string[] words, TextWriter output)
    {
        if (words is not [.. var before, [':', .. var typed]] || before.Contains("--"))
            return ExitCode.Done;
        var (command, _, _) = TypedArguments.FindCommand(root, before);
        var open = command.Options.FirstOrDefault(option => option.Name == before.LastOrDefault() && option.Arity.MinimumNumberOfValues > 0);
        var candidates = open is not null ? (open as ChoiceOption)?.Choices ?? []
            : typed.StartsWith('-') ? command.Options.Select(option => option.Name).Union(["--help"])
            : command.Name == "completion" ? Scripts.Keys
            : command.Subcommands.Select(below => below.Name);
        foreach (var candidate in candidates.Where(candidate => candidate.StartsWith(typed, StringComparison.Ordinal)))
            output.Write(candidate + "\n");
        return ExitCode.Done;
    }
}
