using Paxos.Protocol;

namespace Paxos.Cli.Primitives;

internal static class NodeIds
{
    /// <param name="source">The option or setting that contains the id, for the error message.</param>
    /// <exception cref="UsageException">The id is invalid.</exception>
    public static void Check(string id, string source)
    {
        if (!NodeId.IsValid(id))
            throw new UsageException($"{source}: '{id}' is no node id: 1 to {NodeId.MaxLength} characters of a-z A-Z 0-9 - _ .");
    }
}
