using Paxos.Node.Cli;

if (args is [NodeCommand.Name, ..])
    ThreadSettings.Apply();
return await CommandLine.RunAsync(args, Surroundings.OfProcess());
