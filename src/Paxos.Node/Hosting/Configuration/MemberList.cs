using System.Text;

namespace Paxos.Node.Hosting;

internal static class MemberList
{
    /// <param name="source">The option or the variable, for errors.</param>
    public static IReadOnlyDictionary<string, HostPort> Parse(string text, string source = "--members")
    {
        var members = new Dictionary<string, HostPort>();
        foreach (var member in HostPort.Split(string.Join('=', text.Split('=', StringSplitOptions.TrimEntries))))
        {
            if (member.Split('=', 2) is not [var id, var address])
                throw new UsageException($"{source}: '{member}' is no ID=HOST:PORT.");
            NodeIds.Check(id, source);
            var parsed = HostPort.Parse(address, $"{source} {id}");
            if (members.ContainsValue(parsed))
                throw new UsageException($"{source}: {parsed} is the address of '{members.First(other => other.Value == parsed).Key}' and of '{id}'. Give each node its own address.");
            if (!members.TryAdd(id, parsed))
                throw new UsageException($"{source}: the id '{id}' is there twice: ids are unique.");
        }
        return members.Count > 0 ? members : throw new UsageException($"{source}: the list is empty: write a=HOST:PORT,b=HOST:PORT,...");
    }

    /// <summary>Replaces the members that the text has so far.</summary>
    public static void Set(StringBuilder hocon, IReadOnlyDictionary<string, HostPort> members)
    {
        hocon.AppendLine("paxos.members = null");
        foreach (var (member, address) in members)
            NodeConfiguration.Set(hocon, $"paxos.members.\"{member}\".address", address.ToString());
    }
}
