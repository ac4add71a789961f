using Paxos.Protocol;

namespace Paxos.Actors.Roles;

/// <summary>The key of an actor's records in the journal. The format must never change.</summary>
/// <param name="Name">In the old format of the decisions, a name, possibly hashed. Otherwise empty.</param>
internal sealed record PersistenceId(string Cluster, string Group, Member Member, string Role, string Name)
{
    public bool IsOfLog => Role.StartsWith(RoleNames.LogPrefix, StringComparison.Ordinal);

    /// <summary>True for the roles that append much and delete their old records. They can use segments.</summary>
    public bool SharesJournalOfLogs => IsOfLog || this is { Name: "", Role: RoleNames.Acceptor or RoleNames.Learner };

    public static string Of(string cluster, string group, Member member, string role) =>
        $"paxos/{cluster}/{group}/{member.Id}/{member.Incarnation}/{role}";

    /// <summary>Returns null if another program has written the records.</summary>
    public static PersistenceId? Parse(string id) =>
        id.Split('/', 7) is ["paxos", var cluster, var group, var node, var incarnation, var role, .. var name]
        && NodeId.IsValid(node) && Incarnation.TryParse(incarnation, out var drawn)
            ? new PersistenceId(cluster, group, new Member(new NodeId(node), drawn), role, name is [var one] ? one : "")
            : null;
}

/// <summary>The names of the roles in persistence ids. They must never change.</summary>
internal static class RoleNames
{
    public const string Formation = "formation";
    public const string Proposer = "proposer";
    public const string Acceptor = "acceptor";
    public const string Learner = "learner";
    public const string Epochs = "epochs";
    public const string Import = "import";
    public const string Roster = "roster";
    public const string WriteTest = "write-test";

    public const string LogPrefix = "log-";

    public static string OfLog(Role role) => $"{LogPrefix}{role.ToString().ToLowerInvariant()}";
}
