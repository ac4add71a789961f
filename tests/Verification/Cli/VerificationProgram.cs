using Paxos.Cli.Commands;
using Paxos.Cli.Terminals;

namespace Paxos.Verification.Cli;

/// <summary>The program that runs the simulator and the model checker.</summary>
internal static class VerificationProgram
{
    /// <summary>Starts the program in the root of the repository.</summary>
    public const string Launch = "dotnet run -c Release --project tests/Verification --";

    public static Task<int> RunAsync(string[] args, Surroundings process) => CommandRunner.RunAsync(
        "Paxos.Verification",
        CommandRunner.Root("Check the invariants of Paxos for Akka.NET.", [TortureCommand.Create(), CheckCommand.Create()]),
        args,
        process);

    private static Task<int> Main(string[] args) => RunAsync(args, Surroundings.OfProcess());
}
