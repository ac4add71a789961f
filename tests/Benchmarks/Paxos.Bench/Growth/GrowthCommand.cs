using System.CommandLine;
using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text.RegularExpressions;

namespace Paxos.Bench.Growth;

/// <summary>Measures how the cost of each feature grows with its size, through each interface that has the feature.</summary>
internal static class GrowthCommand
{
    private const string DirectoryVariable = "PAXOS_GROWTH_DIRECTORY";

    public static Task<int> RunAsync(string[] args)
    {
        var only = new Option<string>("--only")
        {
            Description = "A regular expression that selects rows by 'FEATURE/INTERFACE', such as '^locks' or 'watches.*/HTTP'.",
            DefaultValueFactory = _ => "",
        };
        var scale = new Option<double>("--scale")
        {
            Description = "Multiplies all sizes.",
            DefaultValueFactory = _ => QuickMode.Sized(100, 2) / 100.0,
        };
        var command = new RootCommand("Measures how the cost of each feature grows with its size.") { only, scale };
        command.SetAction((parsed, _) => Environment.GetEnvironmentVariable(DirectoryVariable) is { } directory
            ? MeasureAsync(new Regex(parsed.GetRequiredValue(only), RegexOptions.IgnoreCase), parsed.GetValue(scale), directory)
            : RunInSteadyProcessAsync(args));
        return command.Parse(args).InvokeAsync(new InvocationConfiguration { ProcessTerminationTimeout = null });
    }

    // A compiler or a collector in the background, and threads that spin, would add CPU time that does not depend on the work.
    private static async Task<int> RunInSteadyProcessAsync(string[] args)
    {
        var directory = Directory.CreateTempSubdirectory("paxos-growth-");
        try
        {
            var host = Environment.ProcessPath!;
            string[] program = Path.GetFileNameWithoutExtension(host) == "dotnet" ? [typeof(GrowthCommand).Assembly.Location] : [];
            using var child = Process.Start(new ProcessStartInfo(host, [.. program, "growth", .. args])
            {
                Environment =
                {
                    [DirectoryVariable] = directory.FullName,
                    ["DOTNET_TieredCompilation"] = "0",
                    ["DOTNET_gcConcurrent"] = "0",
                    ["DOTNET_ThreadPool_UnfairSemaphoreSpinLimit"] = "0",
                },
            })!;
            using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
            using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
            await child.WaitForExitAsync();
            return child.ExitCode;

            void Stop(PosixSignalContext signal)
            {
                signal.Cancel = true;
                child.Kill();
            }
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    private static async Task<int> MeasureAsync(Regex only, double scale, string directory)
    {
        var rows = Feature.All
            .SelectMany(feature => Via.All.Where(feature.IsOfferedBy).Select(via => new Row(feature, via, scale)))
            .Where(row => only.IsMatch(row.Name))
            .ToList();
        if (rows.Count == 0)
        {
            var names = string.Join(", ", Feature.All.Select(feature => feature.Name));
            await Console.Error.WriteLineAsync($"No row matches. The features are: {names}.");
            return 2;
        }
        Report.PrintHeader();
        foreach (var row in rows)
        {
            try
            {
                await row.MeasureAsync(directory);
            }
            catch (Exception e)
            {
                await Console.Error.WriteLineAsync($"{e}\n{row.Name} failed: {e.Message}");
                return 1;
            }
            Report.Print(row);
        }
        Report.PrintSummary(rows);
        return 0;
    }
}
