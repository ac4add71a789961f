using Paxos.Node.Cli;
using Paxos.Node.Hosting;

var isNode = args is [NodeCommand.Name, ..];
if (isNode)
    ThreadSettings.Apply();
await using var idleMemory = isNode ? IdleMemory.Start() : null;
return await CommandLine.RunAsync(args, Surroundings.OfProcess());
