using Paxos.Cli.Commands;
using Paxos.Cli.Terminals;

const string Name = "paxosctl";
var root = CommandRunner.Root(
    "Use a cluster of Paxos for Akka.NET. The program paxos also has the commands that run nodes or work on their files.",
    [.. HttpCommands.Create(), CompletionCommand.Create(Name)]);
return await CommandRunner.RunAsync(Name, root, args, Surroundings.OfProcess());
