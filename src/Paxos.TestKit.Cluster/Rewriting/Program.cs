using Mono.Cecil;
using Paxos.TestKit.AkkaCluster.Rewriting;

// The build step, see Paxos.TestKit.Cluster.targets. It rewrites the folder from which it runs.
if (args is not [var cache])
{
    Console.Error.WriteLine("This program is a step of a test project's build.");
    return 2;
}
using var output = new OutputFolder(AppContext.BaseDirectory, cache);
try
{
    output.Rewrite(new Origins(Lines("assemblies.txt"), Lines("kept.txt")));
    return 0;
}
catch (Exception e) when (e is IOException or UnauthorizedAccessException or BadImageFormatException or NotSupportedException
    or AssemblyResolutionException)
{
    // MSBuild shows a line of this form as an error.
    Console.Error.WriteLine(
        $"Paxos.TestKit.Cluster : error PAXOS1001: The output folder cannot be prepared for virtual time. {output.Current}: {e.Message}");
    return 1;
}

// MSBuild writes no file for an empty list.
string[] Lines(string name) => File.Exists(Path.Combine(cache, name)) ? File.ReadAllLines(Path.Combine(cache, name)) : [];
