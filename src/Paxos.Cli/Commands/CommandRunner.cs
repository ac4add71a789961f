using System.CommandLine;

namespace Paxos.Cli.Commands;

/// <summary>Parses the arguments of a program, runs its command, and turns each failure into a message and an exit code.</summary>
internal static class CommandRunner
{
    // A usage error quotes a word of this length in full, so that it shows a whole path.
    private const int MaxQuoted = 300;

    // After Ctrl-C, a command that takes longer to end is killed.
    private static readonly TimeSpan TerminationTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan LastMessageTimeout = TimeSpan.FromSeconds(3);

    private const string Node = "node";

    // These print as they go, or give the terminal to another program.
    private static readonly string[] WithoutProgress = [Node, "up", "watch", "renew", LockCommand.Name];

    private static readonly string[] Reading = ["get", "watch", "status", "health", "members", "list"];

    /// <param name="program">The name of the program, for messages.</param>
    public static async Task<int> RunAsync(string program, RootCommand root, string[] args, Surroundings process)
    {
        if (args is [CompletionCommand.Query, .. var words])
            return CompletionCommand.Answer(root, words, process.Output);
        var (command, path, _) = TypedArguments.FindCommand(root, args);
        var name = string.Join(' ', [program, .. path]);
        using var progress = new ProgressLine(process);
        var terminal = new Terminal(name, process, progress)
        {
            IsWrite = DoubtfulInput.IsWrite(path),
            ProcessTerminationTimeout = command.Name switch
            {
                // Passes signals on to its command, and waits for it without a limit.
                _ when TypedArguments.RunsProgram(command) => null,
                // Has a limit of its own (StopLimit).
                Node => Timeout.InfiniteTimeSpan,
                _ => TerminationTimeout,
            },
        };
        if (args.Length == 0)
        {
            await root.Parse("--help").InvokeAsync(terminal);
            return ExitCode.Usage;
        }
        // A failed read must not exit with 1, which means a missing key, or with 3, which means that it may have taken effect.
        var isRead = Reading.Contains(command.Name) || path is ["list", _];
        try
        {
            var parsed = TypedArguments.Parse(root, args);
            if (parsed.Errors.Count > 0)
            {
                Print(terminal, $"{name}: {Shorten(ParseProblems.Error(parsed), args)}");
                Print(terminal, $"See '{name} --help'.");
                return ExitCode.Usage;
            }
            DoubtfulInput.Check(parsed, args, terminal);
            if (!WithoutProgress.Contains(command.Name))
                progress.Show($"{name} is working");
            var code = await parsed.InvokeAsync(terminal);
            return DoubtfulInput.IsHelpInsteadOfWrite(parsed, terminal)
                ? throw new UsageException("only the help was printed, and nothing was done. If a value is -h or --help, put -- before it.")
                : code;
        }
        catch (UsageException e)
        {
            Print(terminal, $"{name}: {Shorten(e.Message, args)}");
            return ExitCode.Usage;
        }
        catch (OperationCanceledException)
        {
            // The standard error may lead to the same stalled reader as the output.
            await Task.WhenAny(Task.Run(() => Print(terminal, $"{name}: interrupted.")), Task.Delay(LastMessageTimeout));
            return isRead ? ExitCode.NotServed : ExitCode.Refused;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException { InnerException: IOException })
        {
            // For example, standard output is read-only, or is a file on a full disk. The command itself may have succeeded.
            Print(terminal, $"{name}: {e.Message}{(e is IOException ? "" : $" {e.InnerException!.Message}.")}");
            return isRead ? ExitCode.NotServed : ExitCode.Unknown;
        }
    }

    public static RootCommand Root(string description, IEnumerable<Command> commands)
    {
        var root = new RootCommand(description);
        foreach (var command in commands)
            root.Add(command);
        return root;
    }

    // A message may quote an argument, a part of one, or a word from a variable or a file.
    private static string Shorten(string message, string[] args) => args
        .SelectMany(word => (string[])[word, .. word.Split('=', 2), .. word.Split('=', ',')])
        .Concat(message.Split(' ', '\''))
        .Where(word => word.Length > MaxQuoted)
        .OrderByDescending(word => word.Length)
        .Aggregate(message, (text, word) => text.Replace(word, Excerpt.Of(word), StringComparison.Ordinal));

    private static void Print(Terminal terminal, string line)
    {
        try
        {
            terminal.Error.WriteLine(Printable.Line(line));
        }
        catch (IOException)
        {
            // The exit code still reports the failure.
        }
    }
}
