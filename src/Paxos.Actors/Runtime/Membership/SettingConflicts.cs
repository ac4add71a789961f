using Paxos.Actors.Settings;
using Paxos.Actors.Wire;
using Paxos.Protocol;

namespace Paxos.Actors.Members;

/// <summary>Compares the settings that must be the same on all nodes with those in a heartbeat.</summary>
/// <param name="protocols">The protocol of each group that this node hosts.</param>
internal sealed class SettingConflicts(PaxosSettings settings, IReadOnlyDictionary<string, string> protocols)
{
    /// <summary>Returns why this node ignores the other one, and what to do, or null.</summary>
    public string? With(NodeId node, Heartbeat heartbeat) => DifferenceInGroups(node, heartbeat) ?? DifferenceInProtocols(node, heartbeat);

    // Nodes with different numbers of groups would look for a key in different groups.
    private string? DifferenceInGroups(NodeId node, Heartbeat heartbeat) => heartbeat.RegisterGroups == settings.KeyLayout ? null
        : heartbeat.RegisterGroups.Groups == settings.RegisterGroups
        ? $"Node {node} has paxos.registers.group-segments = {heartbeat.RegisterGroups.Segments}, and this node has {settings.KeyLayout.Segments}. "
        + "Set the same number on all nodes. Until then, the two nodes ignore each other."
        : $"Node {node} spreads the registers over {heartbeat.RegisterGroups.Groups} groups, and this node over {settings.RegisterGroups}. Set "
        + "paxos.registers.groups to the same number on all nodes. Until then, the two nodes ignore each other.";

    private string? DifferenceInProtocols(NodeId node, Heartbeat heartbeat)
    {
        foreach (var (group, own) in protocols)
        {
            // A node of an earlier version does not say what it hosts, but it has the group of the registers.
            var theirs = heartbeat.Protocols?.GetValueOrDefault(group) ?? (group == GroupId.Default.ToString() ? ProtocolNames.Paxos : own);
            if (theirs != own)
            {
                return $"Node {node} uses {theirs} for the log of group '{group}', and this node uses {own}. Set paxos.protocol and "
                    + "paxos.protocols to the same values on all nodes. Until then, the two nodes ignore each other.";
            }
        }
        return null;
    }
}
