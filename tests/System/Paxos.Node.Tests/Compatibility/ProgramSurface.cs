using System.Text.RegularExpressions;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using Paxos.Node.Tests.Processes;

namespace Paxos.Node.Tests.Compatibility;

/// <summary>Lists the commands, flags and settings of a program, one per line.</summary>
internal static partial class ProgramSurface
{
    /// <summary>Returns what <c>--help</c> shows for the command and all commands below it.</summary>
    public static async Task<List<string>> CommandsAsync(string program, params string[] command)
    {
        var (exitCode, help) = await RunAsync(program, [.. command, "--help"]);
        Assert.True(exitCode == 0, help);
        var name = string.Join(' ', ["paxos", .. command]);
        List<string> lines = [$"command {name}"];

        var arguments = Argument().Matches(Section(help, "Usage:").First());
        for (var count = arguments.Count(argument => !argument.Value.StartsWith('[')); count <= arguments.Count; count++)
            lines.Add($"arguments {name} = {count}");
        if (arguments.Any(argument => argument.Value.EndsWith("...", StringComparison.Ordinal)))
            lines.Add($"arguments {name} = more");

        foreach (var option in Section(help, "Options:"))
        {
            var value = option.Contains('<') ? " VALUE" : "";
            lines.AddRange(Aliases(option).Select(flag => $"flag {name} {flag}{value}"));
        }
        foreach (var below in Section(help, "Commands:").SelectMany(Aliases))
            lines.AddRange(await CommandsAsync(program, [.. command, below]));
        return lines;
    }

    public static IEnumerable<string> SettingsIn(string file) =>
        Paths("paxos", ConfigurationFactory.ParseString(File.ReadAllText(file)).GetValue("paxos")).Select(path => $"setting {path}");

    /// <summary>Returns the settings that only a node's file or environment can have.</summary>
    public static async Task<List<string>> SettingsWithoutDefaultAsync(string program, string scratch)
    {
        List<string> lines = [];
        // A node that reads one refuses a wrong value by name. The wrong HTTP address ends any other node.
        const string Wrong = "no-such-value";
        var file = Path.Combine(scratch, "wrong.conf");
        foreach (var (setting, text) in ((string, string)[])[
            ("paxos.members.ID.address", $"paxos.members.a.address = {Wrong}"),
            ("paxos.members.ID.roles", $"paxos.members.a.roles = [{Wrong}]"),
            ("paxos.protocols.GROUP", $"paxos.protocols.default = {Wrong}")])
        {
            await File.WriteAllTextAsync(file, $"paxos.node = a\npaxos.members.a.address = \"127.0.0.1:1\"\npaxos.http-address = \"ftp://a\"\n{text}");
            if ((await RunAsync(program, ["node", "--config", file])).Printed.Contains(Wrong, StringComparison.Ordinal))
                lines.Add($"setting {setting}");
        }
        foreach (var (variable, given) in ((string, string)[])[
            ("PAXOS__MEMBERS", "PAXOS__MEMBERS"), ("PAXOS__SETTING", "PAXOS__NO_SUCH_SETTING"), ("AKKA__SETTING", "AKKA__NO_SUCH_SETTING")])
        {
            if ((await RunAsync(program, ["node"], $"{given}={Wrong}")).Printed.Contains(given, StringComparison.Ordinal))
                lines.Add($"variable {variable}");
        }
        return lines;
    }

    /// <param name="environment">More environment variables, as NAME=VALUE.</param>
    private static async Task<(int ExitCode, string Printed)> RunAsync(string program, string[] arguments, params string[] environment)
    {
        await using var process = new NodeProcess(program, arguments, environment: environment);
        return (await process.ExitAsync(), process.Printed);
    }

    private static IEnumerable<string> Paths(string path, HoconValue value) =>
        value.IsObject() && value.GetObject().Items is { Count: > 0 } items ? items.SelectMany(item => Paths($"{path}.{item.Key}", item.Value)) : [path];

    // The first column of each row of a section.
    private static IEnumerable<string> Section(string help, string heading) => help.Split('\n')
        .SkipWhile(line => line != heading)
        .Skip(1)
        .TakeWhile(line => line.Length > 0)
        .Select(line => line[2..].Split("  ")[0])
        .Where(column => column.Length > 0);

    private static string[] Aliases(string column) => column.Split('<', '(')[0].Split([',', ' '], StringSplitOptions.RemoveEmptyEntries);

    [GeneratedRegex(@"\[?<[^>]+>(\.\.\.)?")]
    private static partial Regex Argument();
}
