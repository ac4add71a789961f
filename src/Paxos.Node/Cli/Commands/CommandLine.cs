using System.CommandLine;

namespace Paxos.Node.Cli;

/// <summary>The commands of <c>paxos</c>: those that run nodes or work on their files, and those that <c>paxosctl</c> has too.</summary>
internal static class CommandLine
{
    private const string Program = "paxos";

    // A node starts sooner if it does not load the code of the other commands.
    public static Task<int> RunAsync(string[] args, Surroundings process) =>
        CommandRunner.RunAsync(Program, Root(args is [NodeCommand.Name, ..] ? [NodeCommand.Create()] : null), args, process);

    public static RootCommand Root(Command[]? commands = null) =>
        CommandRunner.Root("Run and use a cluster of Paxos for Akka.NET.", commands ?? AllCommands());

    private static Command[] AllCommands() =>
    [
        UpCommand.Create(),
        NodeCommand.Create(),
        CertificatesCommand.Create(),
        .. HttpCommands.Create(),
        RestoreCommand.Create(),
        RecoverCommand.Create(),
        DoctorCommand.Create(),
        JournalCommand.Create(),
        ScenarioCommand.Create(),
        BenchCommand.Create(),
        ZooKeeperCommand.Create(),
        CompletionCommand.Create(Program),
    ];
}
