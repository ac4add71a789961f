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
        await using var sample = new RunningProgram(["dotnet", "exec", built, .. arguments]) { ExitTimeout = TimeSpan.FromMinutes(5) };
        await sample.SucceedAsync();
        return $"{sample.Output}\n";
    }
}
