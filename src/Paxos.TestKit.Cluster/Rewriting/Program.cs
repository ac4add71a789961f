using Mono.Cecil;
using Paxos.TestKit.AkkaCluster;

// The build step, see Paxos.TestKit.Cluster.targets. It rewrites the folder from which it runs.
if (args is not [var cache])
{
    Console.Error.WriteLine("This program is a step of a test project's build.");
    return 2;
}
try
{
    using var output = new OutputFolder(AppContext.BaseDirectory, cache);
    output.Rewrite(File.ReadAllLines(Path.Combine(cache, "assemblies.txt")));
    return 0;
}
catch (Exception e) when (e is IOException or UnauthorizedAccessException or BadImageFormatException or NotSupportedException
    or AssemblyResolutionException)
{
    // MSBuild shows a line of this form as an error.
    Console.Error.WriteLine($"Paxos.TestKit.Cluster : error PAXOS1001: The output folder cannot be prepared for virtual time. {e.Message}");
    return 1;
}
