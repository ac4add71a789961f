using System.CommandLine;
using System.Globalization;
using Paxos.Actors.Settings;
using Paxos.Cli.Input;
using Paxos.Cli.Primitives;
using Paxos.Cli.Terminals;
using Paxos.Verification.ModelChecking;

namespace Paxos.Verification.Cli;

/// <summary>The command <c>check</c></summary>
internal static class CheckCommand
{
    public static Command Create()
    {
        var suite = new CheckOptions();
        var acceptors = NumberOption.Create("--acceptors", "Number of nodes that vote", suite.Acceptors, 1, CheckOptions.MaxAcceptors);
        var proposers = NumberOption.Create("--proposers", "Number of nodes that propose a value", suite.Proposers, 0, CheckOptions.MaxAcceptors);
        var readers = NumberOption.Create("--readers", "Number of nodes that read the decision", suite.Readers, 0, CheckOptions.MaxAcceptors);
        var learners = NumberOption.Create("--learners", "Number of nodes without a vote", suite.Learners, 0, 3);
        var rounds = NumberOption.Create("--rounds", "Number of ballots of each proposer and reader", suite.Rounds, 1, 5);
        var crashes = NumberOption.Create("--crashes", "Number of crashes", suite.Crashes, 0, 9);
        var maxStates = NumberOption.Create("--max-states", "Give up after N states. Each one needs about 60 bytes of memory", suite.MaxStates, 1, 500_000_000);
        var protocol = new ChoiceOption(
            "--protocol", "protocol", "Check a log of two slots that is kept by this protocol: paxos or raft [default: one decision]", [.. ProtocolNames.All]);
        var command = new Command("check", "Check the invariants of the protocol in all possible runs of a small cluster")
        {
            acceptors, proposers, readers, learners, rounds, crashes, protocol, maxStates,
        };
        command.SetAction((parsed, ct) =>
        {
            var terminal = Terminal.Of(parsed);
            if (parsed.GetValue(protocol) is { } name)
            {
                foreach (var option in (Option[])[acceptors, readers, learners])
                {
                    if (IsGiven(option))
                        throw new UsageException($"{option.Name}: the check of a log always has three nodes, and no readers or learners.");
                }
                var bounds = LogCheckOptions.For(name);
                var log = bounds with
                {
                    Proposers = Given(proposers) ?? bounds.Proposers,
                    Ballots = Given(rounds) ?? bounds.Ballots,
                    Crashes = Given(crashes) ?? bounds.Crashes,
                    MaxStates = parsed.GetRequiredValue(maxStates),
                };
                return RunAsync(log.Validate, progress => Told(LogCheck.Run(log, progress)), terminal, ct);
            }
            var one = new CheckOptions
            {
                Acceptors = parsed.GetRequiredValue(acceptors),
                Proposers = parsed.GetRequiredValue(proposers),
                Readers = parsed.GetRequiredValue(readers),
                Learners = parsed.GetRequiredValue(learners),
                Rounds = parsed.GetRequiredValue(rounds),
                Crashes = parsed.GetRequiredValue(crashes),
                MaxStates = parsed.GetRequiredValue(maxStates),
            };
            return RunAsync(one.Validate, progress => Told(ExhaustiveCheck.Run(one, progress)), terminal, ct);

            bool IsGiven(Option option) => parsed.GetResult(option) is { Implicit: false };

            int? Given(Option<int> option) => IsGiven(option) ? parsed.GetRequiredValue(option) : null;
        });
        return command;
    }

    private static (string Text, bool IsComplete) Told(CheckResult result) => (result.ToString(), result.IsComplete);

    private static (string Text, bool IsComplete) Told(LogCheckResult result) => (result.ToString(), result.IsComplete);

    private static async Task<int> RunAsync(
        Action validate, Func<IProgress<CheckProgress>, (string Text, bool IsComplete)> check, Terminal terminal, CancellationToken ct)
    {
        try
        {
            validate();
        }
        catch (ArgumentException e)
        {
            throw new UsageException(e.Message);
        }
        // The search cannot be cancelled. It ends with the process.
        var (text, isComplete) = await Task.Run(() => check(new ProgressLines(terminal)), CancellationToken.None).WaitAsync(ct);
        await terminal.Output.WriteAsync(text);
        return isComplete ? ExitCode.Done : ExitCode.Refused;
    }

    // Progress<T> could write a line late, in the middle of the result.
    private sealed class ProgressLines(Terminal terminal) : IProgress<CheckProgress>
    {
        public void Report(CheckProgress value)
        {
            FormattableString line = $"{value.States:N0} states, {value.Waiting:N0} waiting, depth {value.Depth}";
            if (terminal.Progress.IsVisible)
                terminal.Progress.Show(() => line);
            else
                terminal.Error.WriteLine(line.ToString(CultureInfo.InvariantCulture));
        }
    }
}
