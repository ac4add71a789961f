using System.Reflection;
using System.Text.RegularExpressions;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using Paxos.Node.Tests.Processes;

namespace Paxos.Node.Tests.Compatibility;

/// <summary>
/// Lists the commands, flags and settings of the built program, one per line. tests/System/Compatibility/record.sh also compiles this file with
/// earlier releases.
/// </summary>
internal static partial class ProgramSurface
{
    /// <summary>Returns what <c>--help</c> shows for the command and all commands below it.</summary>
    public static async Task<List<string>> CommandsAsync(params string[] command)
    {
        var (exitCode, help) = await RunAsync([.. command, "--help"]);
        Assert.True(exitCode == 0, help);
        var name = string.Join(' ', ["paxos", .. command]);
        List<string> lines = [$"command {name}"];

        var arguments = Argument().Matches(Section(help, "Usage:").First());
        for (var count = arguments.Count(argument => !argument.Value.StartsWith('[')); count <= arguments.Count; count++)
            lines.Add($"arguments {name}: {count}");
        if (arguments.Any(argument => argument.Value.EndsWith("...", StringComparison.Ordinal)))
            lines.Add($"arguments {name}: more");

        foreach (var option in Section(help, "Options:"))
        {
            var value = option.Contains('<') ? " VALUE" : "";
            lines.AddRange(Aliases(option).Select(flag => $"flag {name} {flag}{value}"));
        }
        foreach (var below in Section(help, "Commands:").SelectMany(Aliases))
            lines.AddRange(await CommandsAsync([.. command, below]));
        return lines;
    }

    /// <summary>Returns the settings of all reference.conf files, and those that only a node's file or environment can have.</summary>
    public static async Task<List<string>> SettingsAsync(string scratch)
    {
        List<string> lines = [];
        foreach (var library in Directory.EnumerateFiles(AppContext.BaseDirectory, "Paxos.*.dll"))
        {
            var assembly = Assembly.Load(Path.GetFileNameWithoutExtension(library));
            foreach (var resource in assembly.GetManifestResourceNames().Where(name => name.EndsWith("reference.conf", StringComparison.Ordinal)))
            {
                using var reader = new StreamReader(assembly.GetManifestResourceStream(resource)!);
                var config = ConfigurationFactory.ParseString(await reader.ReadToEndAsync());
                lines.AddRange(Paths("paxos", config.GetValue("paxos")).Select(path => $"setting {path}"));
            }
        }

        // These have no default. A node that reads one refuses a wrong value by name. The wrong HTTP address ends any other node.
        const string Wrong = "no-such-value";
        var file = Path.Combine(scratch, "wrong.conf");
        foreach (var (setting, text) in ((string, string)[])[
            ("paxos.members.ID.address", $"paxos.members.a.address = {Wrong}"),
            ("paxos.members.ID.roles", $"paxos.members.a.roles = [{Wrong}]"),
            ("paxos.protocols.GROUP", $"paxos.protocols.default = {Wrong}")])
        {
            await File.WriteAllTextAsync(file, $"paxos.node = a\npaxos.members.a.address = \"127.0.0.1:1\"\npaxos.http-address = \"ftp://a\"\n{text}");
            if ((await RunAsync(["node", "--config", file])).Printed.Contains(Wrong, StringComparison.Ordinal))
                lines.Add($"setting {setting}");
        }
        foreach (var (variable, given) in ((string, string)[])[
            ("PAXOS__MEMBERS", "PAXOS__MEMBERS"), ("PAXOS__SETTING", "PAXOS__NO_SUCH_SETTING"), ("AKKA__SETTING", "AKKA__NO_SUCH_SETTING")])
        {
            if ((await RunAsync(["node"], $"{given}={Wrong}")).Printed.Contains(given, StringComparison.Ordinal))
                lines.Add($"variable {variable}");
        }
        return lines;
    }

    /// <param name="environment">More environment variables, as NAME=VALUE.</param>
    public static async Task<(int ExitCode, string Printed)> RunAsync(string[] arguments, params string[] environment)
    {
        await using var process = new NodeProcess(NodeProcess.Built, arguments, environment: environment);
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
