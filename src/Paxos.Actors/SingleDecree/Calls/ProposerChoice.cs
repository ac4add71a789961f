using Paxos.Actors.Settings;
using Paxos.Protocol;

namespace Paxos.Actors.SingleDecree;

/// <summary>Decides which nodes propose. If a change of the members leaves no node with that role, the voters do.</summary>
internal sealed class ProposerChoice(PaxosSettings settings, Configuration configuration)
{
    public Configuration Configuration => configuration;

    /// <summary>The nodes to which this node can hand a call.</summary>
    public IReadOnlyList<NodeId> Others => field ??= [.. All().Where(id => id != settings.Node)];

    public bool IncludesSelf =>
        settings.Self.Roles.HasFlag(NodeRoles.Proposer) || (VotersPropose && configuration.IndexOfVoter(settings.Node) >= 0);

    // A joining node issues no ballots.
    private bool VotersPropose { get; } = !ByRole(settings, configuration).Except(configuration.Joining).Any();

    private IEnumerable<NodeId> All() => VotersPropose ? configuration.Voters.Select(voter => voter.Id) : ByRole(settings, configuration);

    // A voter that is not in this node's settings has the default roles.
    private static IEnumerable<NodeId> ByRole(PaxosSettings settings, Configuration configuration) => settings.Members.Values
        .Where(member => member.Roles.HasFlag(NodeRoles.Proposer) && configuration.Find(member.Id) is not null)
        .Select(member => member.Id)
        .Concat(configuration.Voters.Select(voter => voter.Id).Where(voter => !settings.Members.ContainsKey(voter)));
}
