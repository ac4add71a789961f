using Paxos.Node.Commands;
using Paxos.Node.Local;

if (args is [NodeCommand.Name, ..])
{
    MemorySettings.Apply(args);
    ThreadSettings.Apply();
}
return await CommandLine.RunAsync(args, Console.Out, Console.Error);
