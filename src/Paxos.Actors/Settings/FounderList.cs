using System.Collections.Immutable;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using Paxos.Actors.Exceptions;
using Paxos.Protocol;

namespace Paxos.Actors.Settings;

/// <summary>Reads the nodes that form the cluster, from <c>paxos.members</c> or <c>paxos.founders</c>.</summary>
internal static class FounderList
{
    /// <param name="ids">The value of <c>paxos.founders</c>. These nodes get an empty address.</param>
    public static ImmutableSortedDictionary<NodeId, MemberSettings> Read(Config? members, IReadOnlyList<string> ids, bool hasDiscovery)
    {
        var hasMembers = members?.Root.GetObject()?.Items.Count > 0;
        if (ids.Count == 0)
        {
            return hasMembers || !hasDiscovery
                ? ReadMembers(members)
                : throw Wrong("founders", "is empty. List the ids of the nodes that found the cluster, because discovery gives only addresses");
        }
        if (hasMembers)
            throw Wrong("founders", "is set, and so is paxos.members. Use members for fixed addresses, or founders with discovery");
        if (!hasDiscovery)
            throw Wrong("founders", "has no addresses. Set paxos.discovery or paxos.cluster-role, or use paxos.members instead");
        if (ids.FirstOrDefault(id => !NodeId.IsValid(id)) is { } wrong)
            throw NoId("founders", wrong);
        if (ids.GroupBy(id => id).FirstOrDefault(same => same.Count() > 1) is { } twice)
            throw Wrong("founders", $"has '{twice.Key}' twice");
        if (ids.Count > Configuration.MaxVoters)
            throw Wrong("founders", $"has {ids.Count} ids, but a cluster has at most {Configuration.MaxVoters} voters");
        return ids.Select(id => new NodeId(id)).ToImmutableSortedDictionary(id => id, id => new MemberSettings(id, "", NodeRoles.All));
    }

    private static ImmutableSortedDictionary<NodeId, MemberSettings> ReadMembers(Config? members)
    {
        var read = ImmutableSortedDictionary.CreateBuilder<NodeId, MemberSettings>();
        foreach (var (name, value) in members?.Root.GetObject()?.Items ?? [])
        {
            var setting = $"members.{name}";
            if (!NodeId.IsValid(name))
                throw NoId(setting, name);
            if (!value.IsObject() || value.GetObject().GetKey("address")?.GetString() is not { Length: > 0 } address)
                throw Wrong(setting, "has no address. Write address = \"HOST:PORT\"");
            var roles = value.GetObject().GetKey("roles") is { } list ? ReadRoles(setting, list) : NodeRoles.All;
            if ((roles & (NodeRoles.Acceptor | NodeRoles.Learner)) == 0)
                throw Wrong(setting + ".roles", "has neither acceptor nor learner. Add one, or the node never learns what is chosen");
            read.Add(new NodeId(name), new MemberSettings(new NodeId(name), address, roles));
        }
        if (read.Values.All(member => (member.Roles & NodeRoles.Acceptor) == 0))
            throw Wrong("members", "has no acceptor. List the nodes, each with its address");
        if (read.Values.All(member => (member.Roles & NodeRoles.Proposer) == 0))
            throw Wrong("members", "has no proposer. Without one, no value can be chosen");
        if (read.Values.GroupBy(member => member.Address).FirstOrDefault(group => group.Count() > 1) is { } shared)
            throw Wrong("members", $"gives the address {shared.Key} to {string.Join(" and ", shared.Select(member => member.Id))}");
        return read.ToImmutable();
    }

    private static NodeRoles ReadRoles(string setting, HoconValue list)
    {
        var names = SettingReader.TextsOf(list) ?? throw Wrong(setting + ".roles", "is not a list of roles. Write [\"acceptor\", \"learner\"]");
        var roles = NodeRoles.None;
        foreach (var name in names)
        {
            roles |= name.ToLowerInvariant() switch
            {
                "proposer" => NodeRoles.Proposer,
                "acceptor" => NodeRoles.Acceptor,
                "learner" => NodeRoles.Learner,
                _ => throw Wrong(setting + ".roles", $"has '{name}', which is not a role. The roles are proposer, acceptor and learner"),
            };
        }
        return roles;
    }

    private static PaxosConfigurationException NoId(string setting, string name) =>
        Wrong(setting, $"has '{name}', which is not a node id. Use 1 to {NodeId.MaxLength} characters of a-z A-Z 0-9 - _ .");

    private static PaxosConfigurationException Wrong(string setting, string what) => SettingReader.Wrong("paxos", setting, what);
}
