using System.CommandLine;
using Paxos.Node.Cli;

namespace Paxos.Node.Tests.Cli;

/// <summary>Each option has a row that names its kind, and takes all ordinary forms of that kind, before and after its command.</summary>
public sealed class OptionFormsTests
{
    private static readonly string Home = Environment.GetFolderPath(Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify);

    // The first form is the clean one.
    private static readonly string[] Flag = ["true", "True", "YES", "on", "1"];
    private static readonly string[] Number = ["1", " 1", "+1", "1\r", "1e0"];
    private static readonly string[] LargeNumber = ["10000", "10,000", "10_000", "1e4", "\"10000\""];
    private static readonly string[] Size = ["2048", "2KiB", "2 kib", "2048B", "2Ki"];
    private static readonly string[] Duration = ["90", "90s", "90 S", "1.5m", "1m30s", "90000ms", "1.5 minutes", "00:01:30", "90.0\r"];
    private static readonly string[] LongDuration = ["86400", "1d", "24h", "24:00:00", "1.00:00:00"];
    private static readonly string[] FilePath = [Home + "/x y", "~/x y", "\"~/x y\"", $"'{Home}/x y'"];
    private static readonly string[] Protocol = ["raft", "Raft", "RAFT "];

    // The command reads these itself. Its own tests have the forms.
    private static readonly string[] Text = ["x"];

    private static readonly (string[] Forms, string Options)[] Rows =
    [
        (Flag, "--json,--local,get --version,--raw,--keys-only,--count,--if-absent,--bootstrap,--auto-join,--heal,--join,--users,--insecure,--partial,--leave-undecided,--dry-run,--no-wait-for-children"),
        (Flag, "--init,--whole-nodes,--events,--all,--tokens-only,--random-names,--force,--overwrite,--replace,--positions"),
        (Number, "--nodes,--days,--acceptors,--proposers,--readers,--learners,--rounds,--crashes,--cores,--voters"),
        (LargeNumber, "--http-port,up --zookeeper,--limit,--max-states,--seed,--steps,--runs,--minutes,--clients,--total,--rate,--keys,--groups,--watches"),
        (LargeNumber, "--session,--fence"),
        (Size, "--size"),
        (Duration, "--ttl,--wait,--every"),
        (LongDuration, "--timeout,--grace"),
        (FilePath, "--config,--certificate,--authority,--token-file,--save,--svg,--out,--replay,--logs,up --data,restore --data,recover --data"),
        (Protocol, "--protocol"),
        (["local-read", "Local_Read"], "--op"),
        (["http", "HTTP"], "--over"),
        (["sqlite", "SQLite"], "--to"),
        (["json", "JSON"], "--log-format"),
        (Text, "--endpoints,--prefix,--if-version,--from,--floor,--id,--cluster,--mistake,--read,--write,--admin,--below"),
        (Text, "--bind,--http,--members,--founders,--discover,--address,node --zookeeper,node --data"),
    ];

    public static TheoryData<string> Commands => [.. Paths(CommandLine.Root(), "")];

    [Theory]
    [MemberData(nameof(Commands))]
    [Trait("Tier", "ci")]
    public void Every_form_of_every_option_gives_the_value_of_the_clean_one(string name)
    {
        var (root, path) = (CommandLine.Root(), name.Split(' '));
        var command = TypedArguments.FindCommand(root, path).Command;
        string[] arguments = [.. command.Arguments.Where(argument => argument.Arity.MinimumNumberOfValues > 0).Select(_ => "x")];
        // The program of 'lock' comes last, because all later words are its own.
        string[] program = name == LockCommand.Name ? ["x"] : [];
        arguments = arguments[program.Length..];
        foreach (var option in command.Options)
        {
            var forms = FormsOf(name, option);
            var required = command.Options.Where(other => other.Required && other != option)
                .Select(other => $"{other.Name}={FormsOf(name, other)[0]}").ToArray();
            var clean = ValueOf([.. path, .. arguments, .. required, $"{option.Name}={forms[0]}"]);
            foreach (var form in forms)
                Assert.Equal(clean, ValueOf([.. path, .. arguments, .. required, $"{option.Name}={form}"]));
            foreach (var spelling in (string[])[option.Name, option.Name.ToUpperInvariant(), option.Name[1..], "--" + option.Name[2..].Replace('-', '_')])
            {
                string[] words = forms == Flag ? [spelling] : [spelling, forms[0]];
                // An optional argument would take an unknown option. A write refuses that, and a read warns.
                if (spelling != option.Name && command.Arguments.Any(argument => argument.Arity.MinimumNumberOfValues == 0 || argument.Arity.MaximumNumberOfValues > 1))
                    continue;
                Assert.Equal(clean, ValueOf([.. path, .. arguments, .. required, .. words]));
                Assert.Equal(clean, ValueOf([.. words, .. path, .. required, .. arguments]));
                Assert.Equal(clean, ValueOf([path[0].ToUpperInvariant(), .. words, .. path[1..], .. required, .. arguments]));
            }

            object? ValueOf(string[] args)
            {
                var parsed = TypedArguments.Parse(root, [.. args, .. program]);
                Assert.True(parsed.Errors.Count == 0 && parsed.GetResult(option) is { Implicit: false }, $"{string.Join(' ', args)}: {string.Join(' ', parsed.Errors)}");
                return parsed.GetResult(option)!.GetValueOrDefault<object>();
            }
        }
    }

    [Theory]
    [MemberData(nameof(Commands))]
    public async Task Help_before_a_command_is_its_help(string name)
    {
        var help = await CommandLineRun.Of([.. name.Split(' '), "--help"]);
        Assert.Contains($" {name}", help.Output);
        Assert.Equal(help, await CommandLineRun.Of(["help", .. name.Split(' ')]));
    }

    [Theory]
    [InlineData("a=h:1;b=h:2")]
    [InlineData("a=h:1, b=h:2,")]
    [InlineData("a = h:1 b = h:2\r")]
    [InlineData("\"a=h:1,b=h:2\"")]
    public void Members_may_be_separated_in_the_usual_ways(string list) =>
        Assert.Equal(Node.Hosting.MemberList.Parse("a=h:1,b=h:2"), Node.Hosting.MemberList.Parse(list));

    private static string[] FormsOf(string command, Option option)
    {
        var forms = Rows.FirstOrDefault(row => row.Options.Split(',').Intersect([option.Name, $"{command} {option.Name}"]).Any()).Forms;
        Assert.True(forms is not null, $"'{command} {option.Name}' has no row in {nameof(OptionFormsTests)}.");
        return forms;
    }

    internal static IEnumerable<string> Paths(Command command, string above) =>
        command.Subcommands.SelectMany(below => Paths(below, $"{above}{below.Name} ").Prepend(above + below.Name));
}
