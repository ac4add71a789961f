using System.Diagnostics;
using System.Globalization;
using System.Reflection;

namespace Paxos.Samples.Tests;

/// <summary>Runs a sample as a user does.</summary>
internal static class SampleProgram
{
    /// <summary>Returns what the program has printed. Its exit code must be 0.</summary>
    public static async Task<string> RunAsync(Assembly program, params string[] arguments)
    {
        // Runs the sample's own build. The tests' output folder omits libraries that ASP.NET Core provides, and the sample needs them.
        var tests = new DirectoryInfo(AppContext.BaseDirectory);
        var name = program.GetName().Name!;
        var folder = Path.Combine(Repository.Root, "src", "Samples", CultureInfo.InvariantCulture.TextInfo.ToTitleCase(name));
        var built = Path.Combine(folder, "bin", tests.Parent!.Name, tests.Name, $"{name}.dll");
        using var process = Process.Start(new ProcessStartInfo("dotnet", ["exec", built, .. arguments])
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
