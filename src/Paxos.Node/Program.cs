using Paxos.Node;
using Paxos.Node.Commands;
using Paxos.Node.Local;

if (args is [NodeCommand.Name, ..])
    ThreadSettings.Apply();
return await CommandLine.RunAsync(args, Surroundings.OfProcess());
