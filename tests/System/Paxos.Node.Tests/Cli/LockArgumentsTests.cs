using System.CommandLine;
using Paxos.Node.Cli;

namespace Paxos.Node.Tests.Cli;

public sealed class LockArgumentsTests
{
    [Theory]
    [InlineData("lock job", "tool -h db --help -? --version")]
    [InlineData("lock job", "tool --timeout 5m --wait --endpoints x --no-wait-for-children=maybe")]
    [InlineData("lock job", "tool -- a -- @file")]
    [InlineData("lock job", "help lock")]
    [InlineData("lock job --", "tool -- -h")]
    [InlineData("lock -- job", "tool -h")]
    [InlineData("lock --wait 5 job --timeout=9", "tool --wait 1")]
    [InlineData("--wait 5 LOCK job", "tool -h")]
    [InlineData("lock --no-wait-for-children job", "tool -h")]
    [InlineData("lock job --no-wait-for-children", "true")]
    [InlineData("lock job --no-wait-for-children false --", "tool -h")]
    public void Every_word_from_the_command_on_belongs_to_it(string own, string command)
    {
        var parsed = TypedArguments.Parse(CommandLine.Root(), $"{own} {command}".Split(' '));
        var arguments = parsed.CommandResult.Command.Arguments;

        Assert.Empty(parsed.Errors);
        Assert.Same(parsed.CommandResult.Command.Action, parsed.Action);
        Assert.Equal("job", parsed.GetValue((Argument<string>)arguments[0]));
        Assert.Equal(command.Split(' '), parsed.GetValue((Argument<string[]>)arguments[1]));
    }

    [Theory]
    [InlineData("lock job --timeout 5 no-such-program --timeout=")]
    [InlineData("lock --wait=5 job no-such-program --wait= --wait")]
    public async Task The_words_of_the_command_are_not_checked_as_options(string line)
    {
        var run = await CommandLineRun.Of(process => process, line.Split(' '));

        Assert.True(run.ExitCode == ExitCode.CommandNotFound, $"{run}");
    }
}
