using Paxos.Node.Cli;
using Paxos.Verification.Cli;

namespace Paxos.Node.Tests.Processes;

internal sealed class NodeProcess : RunningProgram
{
    public static readonly string Built = typeof(CommandLine).Assembly.Location;

    /// <summary>The program with the commands torture and check.</summary>
    public static readonly string Verification = typeof(VerificationProgram).Assembly.Location;

    public NodeProcess(params IEnumerable<string> arguments)
        : this(Built, arguments)
    {
    }

    /// <param name="outputFile">For standard output. Null: <see cref="RunningProgram.Printed"/>.</param>
    /// <param name="maxOpenFiles">The limit of file descriptors.</param>
    /// <param name="environment">More environment variables, as NAME=VALUE.</param>
    public NodeProcess(
        string program, IEnumerable<string> arguments, string? outputFile = null, int? maxOpenFiles = null, IEnumerable<string>? environment = null)
        : base(
            [.. Launcher(environment), .. Shell(outputFile, maxOpenFiles), .. Start(program, arguments), .. arguments],
            // This variable is for the tests. A node would warn of it.
            environment: [("PAXOS_PROTOCOL", null)]) => ExitTimeout = TimeSpan.FromSeconds(60);

    public Task WaitForLineAsync(string words) => Eventually.HoldsAsync(
        () => Task.FromResult(Printed.Contains(words, StringComparison.Ordinal)), () => $"'{words}' was not printed:\n{Printed}");

    private static string[] Start(string program, IEnumerable<string> arguments) =>
        program == Built ? NativeCli.For(arguments, program) : ["dotnet", "exec", program];

    private static string[] Launcher(IEnumerable<string>? environment)
    {
        // Tests that run in the background ignore SIGINT, and the nodes must not inherit this. Only GNU's env has that option.
        string[] launcher = OperatingSystem.IsLinux() ? ["env", "--default-signal=INT"] : environment is null ? [] : ["env"];
        return [.. launcher, .. environment ?? []];
    }

    private static string[] Shell(string? outputFile, int? maxOpenFiles)
    {
        var limit = maxOpenFiles is null ? "" : $"ulimit -n {maxOpenFiles}; ";
        var redirect = outputFile is null ? "" : $" > {outputFile}";
        return limit + redirect == "" ? [] : ["sh", "-c", $"{limit}exec \"$@\"{redirect}", "sh"];
    }
}
