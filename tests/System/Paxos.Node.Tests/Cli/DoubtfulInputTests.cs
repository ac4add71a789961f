using System.Collections;
using System.CommandLine;
using System.Net;
using System.Net.Sockets;
using Paxos.Node.Cli;

namespace Paxos.Node.Tests.Cli;

/// <summary>A command that writes refuses input that it would ignore or have to guess, before it connects or creates a file.</summary>
public sealed class DoubtfulInputTests : IDisposable
{
    private readonly TemporaryDirectory directory = new();
    private readonly TcpListener node = new(IPAddress.Loopback, 0);

    public DoubtfulInputTests() => node.Start();

    // From the command tree, so that a new command has its rows without a change here.
    public static TheoryData<string> Writes =>
    [
        .. OptionFormsTests.Paths(CommandLine.Root(), "")
            .Where(name => DoubtfulInput.IsWrite(name.Split(' ')) && Find(name).Action is not null),
    ];

    public void Dispose()
    {
        node.Dispose();
        directory.Dispose();
    }

    [Theory]
    [MemberData(nameof(Writes))]
    public async Task An_unknown_option_is_refused_in_each_position(string name)
    {
        var (command, path) = (Find(name), name.Split(' '));
        // All words from a lock's COMMAND on belong to that command.
        string[] program = name == LockCommand.Name ? ["--", "true"] : [];
        string[] arguments = [.. command.Arguments.SkipLast(program.Length / 2).Select(ValueOf)];
        string[] words = [.. path, .. arguments];
        foreach (var unknown in (string[])["--no-such", "--no-such=1", "-z"])
        {
            var inserted = Enumerable.Range(0, words.Length + 1).Select(at => (string[])[.. words[..at], unknown, .. words[at..]]);
            var replaced = Enumerable.Range(path.Length, arguments.Length)
                .Select(at => (string[])[.. words[..at], unknown, .. words[(at + 1)..]]);
            foreach (var line in inserted.Concat(replaced))
                await RefusedAsync($"'{unknown.Split('=')[0]}'", [.. line, .. Required(command), .. program]);
        }
        foreach (var option in command.Options)
        {
            var (says, value) = option.ValueType == typeof(bool) ? ("more than once", option.Name) : ("'--no-such'", "--no-such");
            await RefusedAsync(says, [.. words, .. Required(command, except: option), option.Name, value, .. program]);
        }
    }

    [Theory]
    [InlineData("If it is VALUE, put -- before it", "decide owner --dry-run")]
    [InlineData("there is no option", "decide owner \u2014dry-run")]
    [InlineData("there is no option", "set k ---force")]
    [InlineData("VALUE is missing", "set k -json --TTL 5")]
    [InlineData("cannot be 'maybe'", "set k --if-absent:maybe")]
    [InlineData("one argument too many", "set k two words")]
    [InlineData("--if-absent is there more than once", "set k v --if-absent --if-absent=false")]
    [InlineData("nothing was piped", "decide owner -")]
    [InlineData("nothing was piped", "decide owner - --")]
    [InlineData("write --below=--dry-run", "retire a/ --force --below --dry-run")]
    [InlineData("write --read=--json", "users add ann --read --json")]
    [InlineData("--prefix= has no value", "delete k --prefix=")]
    [InlineData("no key can begin with", "delete --prefix /a")]
    [InlineData("no wildcard", "delete --prefix a/*")]
    [InlineData("no wildcard", "retire a/* --force")]
    [InlineData("there is no command 'list'", "healing list pause")]
    [InlineData("--overwrite has no effect", "backup - --overwrite")]
    [InlineData("--keys has no effect", "bench --op decide --keys 5")]
    [InlineData("write ./-", "users add ann --read a --save -")]
    [InlineData("looks like a node", "certificates a=h b=h")]
    [InlineData("the user and password", "set k v --endpoints http://ann:secret@NODE")]
    public Task A_doubtful_line_is_refused(string says, string line) =>
        RefusedAsync(says, line.Replace("NODE", $"{node.LocalEndpoint}", StringComparison.Ordinal).Split(' '));

    [Theory]
    [InlineData("Did you mean PAXOS_TOKEN?", "PAXOS_TOKN")]
    [InlineData("Remove one of them", "PAXOS_TOKEN", "PAXOS_TOKEN_FILE")]
    public Task A_doubtful_variable_is_refused(string says, params string[] variables) => RefusedAsync(says, ["set", "k", "v"], variables);

    private static Command Find(string name) => TypedArguments.FindCommand(CommandLine.Root(), name.Split(' ')).Command;

    private string ValueOf(Symbol symbol) => symbol switch
    {
        PathArgument or StreamArgument or PathOption => directory["new"],
        ChoiceOption choice => choice.Choices[0],
        _ => "1",
    };

    private IEnumerable<string> Required(Command command, Option? except = null) =>
        command.Options.Where(option => option.Required && option != except).Select(option => $"{option.Name}={ValueOf(option)}");

    private async Task RefusedAsync(string says, string[] args, params string[] names)
    {
        var variables = new Hashtable(names.ToDictionary(name => name, _ => "x")) { [ClientVariables.Endpoints] = $"{node.LocalEndpoint}" };

        var run = await CommandLineRun.Of(process => process with { Variables = variables }, args);

        var isRefused = run is { ExitCode: 2, Output: "" } && run.Error.Contains(says, StringComparison.Ordinal);
        Assert.True(isRefused && !node.Pending() && !Path.Exists(directory["new"]), $"paxos {string.Join(' ', args)}: {run}");
    }
}
