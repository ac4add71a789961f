using System.CommandLine;
using System.CommandLine.Parsing;
using Paxos.Actors.Settings;

namespace Paxos.Node.Commands;

internal static class CommandLine
{
    // After Ctrl-C, a command that takes longer to end is killed.
    private static readonly TimeSpan TerminationTimeout = TimeSpan.FromSeconds(30);

    public static async Task<int> RunAsync(string[] args, TextWriter output, TextWriter error)
    {
        var root = new RootCommand("Run and use a cluster of Paxos for Akka.NET.");
        // A node starts sooner if it does not load the code of the other commands.
        foreach (var command in args is [NodeCommand.Name, ..] ? [NodeCommand.Create()] : AllCommands())
            root.Add(command);
        // Without this, an argument that begins with '@' would be read as a file with more arguments.
        var parsed = root.Parse(args, new ParserConfiguration { ResponseFileTokenReplacer = null, EnablePosixBundling = false });
        var invocation = new InvocationConfiguration
        {
            Output = output,
            Error = error,
            EnableDefaultExceptionHandler = false,
            ProcessTerminationTimeout = parsed.CommandResult.Command.Name switch
            {
                // Passes signals on to its command, and waits for it without a limit.
                LockCommand.Name => null,
                // Has a limit of its own (StopLimit).
                NodeCommand.Name => Timeout.InfiniteTimeSpan,
                _ => TerminationTimeout,
            },
        };
        if (args.Length == 0)
        {
            await root.Parse("--help").InvokeAsync(invocation);
            return ExitCode.Usage;
        }
        var name = Path(parsed.CommandResult);
        try
        {
            if (parsed.Errors.Count > 0)
                throw new UsageException(Problem(parsed));
            return await parsed.InvokeAsync(invocation);
        }
        catch (UsageException e)
        {
            Print(error, $"{name}: {e.Message}");
            if (parsed.Errors.Count > 0)
                Print(error, $"See '{name} --help'.");
            return ExitCode.Usage;
        }
        catch (OperationCanceledException)
        {
            Print(error, $"{name}: interrupted.");
            return ExitCode.Refused;
        }
        catch (IOException e)
        {
            // For example, standard output is a file on a full disk. The command itself may have succeeded.
            Print(error, $"{name}: {e.Message}");
            return ExitCode.Unknown;
        }
    }

    private static Command[] AllCommands() =>
    [
        UpCommand.Create(),
        NodeCommand.Create(),
        CertificatesCommand.Create(),
        DecideCommand.Create(),
        GetCommand.Create(),
        WriteCommands.Set(),
        WriteCommands.CompareAndSet(),
        WriteCommands.Delete(),
        WatchCommand.Create(),
        StatusCommand.Create(),
        MembersCommand.Create(),
        MembersCommand.Leader(),
        UsersCommand.Create(),
        BackupCommands.Backup(),
        BackupCommands.Restore(),
        RecoverCommand.Create(),
        DoctorCommand.Create(),
        ScenarioCommand.Create(),
        CheckCommand.Create(),
        TortureCommand.Create(),
        BenchCommand.Create(),
        LockCommand.Create(),
        ZooKeeperCommand.Create(),
    ];

    private static void Print(TextWriter error, string line)
    {
        try
        {
            error.WriteLine(line);
        }
        catch (IOException)
        {
            // The exit code still reports the failure.
        }
    }

    private static string Problem(ParseResult parsed)
    {
        var command = parsed.CommandResult.Command;
        if (parsed.UnmatchedTokens is [var unknown, ..])
        {
            var isOption = unknown.StartsWith('-');
            var candidates = isOption ? command.Options.Select(option => option.Name) : command.Subcommands.Select(sub => sub.Name);
            var hint = Spelling.Hint(unknown, candidates);
            if (isOption)
                return $"there is no option '{unknown}'.{hint}";
            return command.Subcommands.Count > 0
                ? $"there is no command '{unknown}'.{hint}"
                : $"'{unknown}' is one argument too many. If an argument contains spaces, put it in quotes.";
        }
        if (command.Arguments.FirstOrDefault(argument => argument.Arity.MinimumNumberOfValues > 0 && parsed.GetResult(argument) is null or { Tokens.Count: 0 }) is { } missing)
            return $"{missing.Name} is missing.";
        if (command.Action is null && command.Subcommands.Count > 0)
            return $"the subcommand is missing: {string.Join(", ", command.Subcommands.Select(sub => sub.Name))}.";
        return parsed.Errors[0].Message;
    }

    private static string Path(CommandResult result) =>
        result.Command is RootCommand || result.Parent is not CommandResult above ? "paxos" : $"{Path(above)} {result.Command.Name}";
}
