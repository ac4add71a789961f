using Akka.Configuration;
using Paxos.Protocol;
using Paxos.Protocol.Healing;

namespace Paxos.Actors.Settings;

/// <summary>Reads <c>paxos.healing</c>.</summary>
internal static class HealingSection
{
    /// <summary>Returns null if self-healing is off.</summary>
    public static HealingPolicy? Read(Config section, TimeSpan silentAfter, IEnumerable<MemberSettings> members)
    {
        var read = new SettingReader(section, "paxos.healing");
        var policy = new HealingPolicy(
            read.Number("voters", 1, Configuration.MaxVoters - 1),
            read.Number("max-learners", 0, Configuration.MaxVoters),
            read.Duration("replace-after"),
            read.Duration("evict-after"),
            read.Duration("stable-after"),
            silentAfter)
        {
            FixedLearners = [.. members.Where(member => !member.Roles.HasFlag(NodeRoles.Acceptor)).Select(member => member.Id)],
            RejoinsAfterRestore = read.Flag("rejoin-after-restore"),
        };
        if (policy.Voters % 2 == 0)
            throw read.Wrong("voters", $"is {policy.Voters}, which tolerates no more node failures than {policy.Voters - 1}. "
                + $"Use {policy.Voters - 1} or {policy.Voters + 1}");
        return read.Flag("enabled") ? policy : null;
    }
}
