using System.CommandLine;
using Paxos.Actors.Settings;
using Paxos.Scenarios.Playback;
using Paxos.Scenarios.Rendering;
using Command = System.CommandLine.Command;

namespace Paxos.Node.Cli;

/// <summary><c>paxos scenario [NAME|FILE] [--protocol NAME] [--svg FILE]</c> and <c>paxos scenario --mistake [NAME] [--svg FILE]</c></summary>
internal static class ScenarioCommand
{
    private const string Both = "both";

    public static Command Create()
    {
        var scenario = new Argument<string?>("NAME|FILE") { Description = "Name of a built-in scenario, or a file [default: list the built-in scenarios]", Arity = ArgumentArity.ZeroOrOne };
        var svg = new PathOption("--svg") { Description = "Also draw the scenario into this file", HelpName = "FILE" };
        var protocol = new ChoiceOption(
            "--protocol", "protocol", "Play a scenario of a log with paxos or raft, or with both side by side [default: as in the file]", [.. ProtocolNames.All, Both]);
        var mistake = new Option<string?>("--mistake") { Description = "Show what a mistake in the protocol would do, next to the right run [default: list the mistakes]", HelpName = "NAME", Arity = ArgumentArity.ZeroOrOne };
        var command = new Command("scenario", "Show the protocol step by step") { scenario, protocol, mistake, svg };
        command.SetAction(async (parsed, ct) =>
        {
            var output = parsed.InvocationConfiguration.Output;
            Paths.CheckNewFile(svg.Name, parsed.GetValue(svg));
            if (parsed.GetResult(mistake) is not null)
            {
                if (parsed.GetValue(scenario) is not null || parsed.GetValue(protocol) is not null)
                    throw new UsageException("--mistake: a mistake has its own scenario and protocol, so name neither.");
                await ShowMistakeAsync(parsed.GetValue(mistake), parsed.GetValue(svg), output, ct);
                return ExitCode.Done;
            }
            if (parsed.GetValue(scenario) is not { } name)
            {
                if (parsed.GetValue(svg) is not null)
                    throw new UsageException("--svg: say which scenario to draw: 'paxos scenario' lists them.");
                if (parsed.GetValue(protocol) is not null)
                    throw new UsageException("--protocol: say which scenario to play: 'paxos scenario' lists them.");
                await ListAsync(output);
                return ExitCode.Done;
            }
            try
            {
                var played = Play(await OpenAsync(Paths.Resolve(name, Terminal.Of(parsed).Warn), ct), parsed.GetValue(protocol));
                await output.WriteLineAsync(played.Text);
                if (parsed.GetValue(svg) is { } file)
                    await WriteAsync(file, played.Svg(), ct);
                return played.IsBroken ? ExitCode.Refused : ExitCode.Done;
            }
            catch (ExpectationException e)
            {
                await parsed.InvocationConfiguration.Error.WriteLineAsync($"paxos scenario: {e.Message}");
                return ExitCode.Refused;
            }
            catch (ScenarioException e)
            {
                throw new UsageException(e.Message);
            }
        });
        return command;
    }

    private static (string Text, Func<string> Svg, bool IsBroken) Play(Scenario scenario, string? protocol)
    {
        if (protocol == Both)
        {
            (string Name, ScenarioRun Run) paxos = ("Multi-Paxos", scenario.For("paxos").Observe());
            (string Name, ScenarioRun Run) raft = ("Raft", scenario.For("raft").Observe());
            return (ComparisonChart.Render(paxos, raft), () => ComparisonChart.RenderSvg(paxos, raft), (paxos.Run.Broken ?? raft.Run.Broken) is not null);
        }
        // The expectations in a file are about its own protocol.
        if (protocol is null || protocol == scenario.Protocol)
            return Drawn(scenario.Run(), "");
        return Drawn(scenario.For(protocol).Observe(), $"\nThe file was written for {scenario.Protocol}. ✗ marks what is different with {protocol}.\n");

        static (string, Func<string>, bool) Drawn(ScenarioRun run, string remark) =>
            (MessageChart.Render(run) + remark, () => SvgChart.Render(run), run.Broken is not null);
    }

    private static async Task ShowMistakeAsync(string? name, string? svg, TextWriter output, CancellationToken ct)
    {
        var all = ScenarioLibrary.Mistakes;
        if (name is null)
        {
            if (svg is not null)
                throw new UsageException("--svg: say which mistake to draw: 'paxos scenario --mistake' lists them.");
            await output.WriteLineAsync("Mistakes in Raft, and who made them before\n");
            foreach (var each in all)
                await output.WriteLineAsync($"{each.Name}\n  {each.Text} ({each.Source})");
            await output.WriteLineAsync("\n'paxos scenario --mistake NAME' shows what one of them does.");
            return;
        }
        var mistake = all.FirstOrDefault(each => each.Name == name)
            ?? throw new UsageException($"'{name}' is no known mistake.{Spelling.Hint(name, all.Select(each => each.Name))} 'paxos scenario --mistake' lists them.");
        var run = ScenarioLibrary.Open(mistake.Scenario)!.Run();
        await output.WriteLineAsync($"The mistake: {mistake.Text}\nMade before by: {mistake.Source}\n");
        await output.WriteLineAsync(ComparisonChart.Render(run, mistake));
        if (svg is not null)
            await WriteAsync(svg, ComparisonChart.RenderSvg(run, mistake), ct);
    }

    private static async Task ListAsync(TextWriter output)
    {
        var width = ScenarioLibrary.Names.Max(name => name.Length);
        foreach (var section in ScenarioLibrary.Names.Zip(ScenarioLibrary.BuiltIn).GroupBy(each => each.Item2.Protocol))
        {
            await output.WriteLineAsync(section.Key switch { null => "One decision", "raft" => "A log with Raft", _ => "A log with Multi-Paxos" });
            foreach (var (name, scenario) in section)
                await output.WriteLineAsync($"  {name.PadRight(width)}  {scenario.Title}");
            await output.WriteLineAsync();
        }
        await output.WriteLineAsync("'paxos scenario NAME' shows one of them. The number is enough as its name.");
    }

    private static async Task<Scenario> OpenAsync(string name, CancellationToken ct)
    {
        if (ScenarioLibrary.Open(name) is { } builtIn)
            return builtIn;
        try
        {
            return Scenario.Parse(await File.ReadAllTextAsync(name, ct), name);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new UsageException($"'{name}' is neither a built-in scenario nor a file.{Spelling.Hint(name, ScenarioLibrary.Names)} 'paxos scenario' lists the built-in ones.");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UsageException(e.Message);
        }
    }

    private static async Task WriteAsync(string file, string svg, CancellationToken ct)
    {
        try
        {
            await File.WriteAllTextAsync(file, svg, ct);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"--svg: {e.Message}");
        }
    }
}
