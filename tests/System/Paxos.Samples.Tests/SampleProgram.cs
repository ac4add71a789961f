using System.Diagnostics;
using System.Reflection;

namespace Paxos.Samples.Tests;

/// <summary>Runs a sample as a user does.</summary>
internal static class SampleProgram
{
    /// <summary>Returns what the program has printed. Its exit code must be 0.</summary>
    public static async Task<string> RunAsync(Assembly program, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo("dotnet", ["exec", program.Location, .. arguments])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        try
        {
            var output = process.StandardOutput.ReadToEndAsync();
            var error = process.StandardError.ReadToEndAsync();
            await process.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(5));
            Assert.True(process.ExitCode == 0, $"It ended with {process.ExitCode}:\n{await output}\n{await error}");
            return await output;
        }
        finally
        {
            if (!process.HasExited)
                process.Kill(entireProcessTree: true);
        }
    }
}
