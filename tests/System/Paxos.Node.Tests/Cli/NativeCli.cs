using System.Collections;
using System.Diagnostics;

namespace Paxos.Node.Tests.Cli;

/// <summary>If the variable NATIVE_CLI names a published <c>paxosctl</c>, the tests run that file for each command that it has.</summary>
internal static class NativeCli
{
    public static readonly string? Path = Environment.GetEnvironmentVariable("NATIVE_CLI");

    private static readonly HashSet<string> Commands = [.. HttpCommands.Create().Select(command => command.Name)];

    /// <summary>Returns the words that start the program for these arguments.</summary>
    public static string[] For(IEnumerable<string> args, string managed) =>
        Path is not null && Commands.Contains(args.FirstOrDefault(word => word != "help") ?? "")
            ? [Path]
            : ["dotnet", "exec", managed];

    /// <summary>A process can get other variables and another input, but no stand-in for its output, its terminal or its clock.</summary>
    public static bool CanRun(string[] args, Surroundings process, Surroundings plain) =>
        For(args, "") is [_] && process with { Variables = plain.Variables, OpenInput = plain.OpenInput } == plain;

    public static async Task<int> RunAsync(string[] args, Surroundings process)
    {
        var start = new ProcessStartInfo(Path!, args)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment.Remove("PAXOS_PROTOCOL");
        foreach (DictionaryEntry variable in process.Variables)
            start.Environment[(string)variable.Key] = (string?)variable.Value;
        using var native = Process.Start(start)!;
        var (output, error) = (native.StandardOutput.ReadToEndAsync(), native.StandardError.ReadToEndAsync());
        try
        {
            await using (var input = native.StandardInput.BaseStream)
                await process.OpenInput().CopyToAsync(input);
        }
        catch (IOException)
        {
            // The command has ended without reading all of its input.
        }
        await process.Output.WriteAsync(await output);
        await process.Error.WriteAsync((await error).Replace("paxosctl", "paxos", StringComparison.Ordinal));
        await native.WaitForExitAsync();
        return native.ExitCode;
    }
}
