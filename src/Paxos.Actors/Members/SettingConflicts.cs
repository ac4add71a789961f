using Paxos.Actors.Settings;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Members;

/// <summary>Compares the log rules, and the settings that must be the same on all nodes, with those in a heartbeat.</summary>
/// <param name="protocols">The protocol of each group that this node hosts.</param>
internal sealed class SettingConflicts(PaxosSettings settings, IReadOnlyDictionary<string, string> protocols, ulong oldestRules)
{
    /// <summary>Returns why this node ignores the other one, and what to do, or null.</summary>
    public string? With(NodeId node, Heartbeat heartbeat) =>
        LackOfRules(node, heartbeat.Hello.Rules) ?? DifferenceInGroups(node, heartbeat) ?? DifferenceInProtocols(node, heartbeat);

    // A leader writes these rules without asking. A heartbeat does not say whether the release or the setting keeps its sender below them.
    private string? LackOfRules(NodeId node, ulong theirs) => theirs >= oldestRules ? null
        : $"Node {node} supports only log rules {theirs}, and this node needs {oldestRules}, so it ignores that node. Start that node "
        + $"with {LogRules.OldestRelease} and without paxos.log.newest-rules. If the cluster needs the vote of this node meanwhile, first "
        + $"return this node to {LogRules.OldestRelease}. Or stop all nodes once, and start them with this release.";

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
            if (heartbeat.Protocols?.GetValueOrDefault(group) is { } theirs && theirs != own)
            {
                return $"Node {node} uses {theirs} for the log of group '{group}', and this node uses {own}. Set paxos.protocol and "
                    + "paxos.protocols to the same values on all nodes. Until then, the two nodes ignore each other.";
            }
        }
        return null;
    }
}
