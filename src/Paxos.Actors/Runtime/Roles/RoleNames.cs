using Paxos.Protocol;

namespace Paxos.Actors.Roles;

/// <summary>The names of the roles in persistence ids. They must never change.</summary>
internal static class RoleNames
{
    public const string Formation = "formation";
    public const string Proposer = "proposer";
    public const string Acceptor = "acceptor";
    public const string Learner = "learner";
    public const string Epochs = "epochs";
    public const string Names = "names";
    public const string Import = "import";
    public const string Roster = "roster";

    public const string LogPrefix = "log-";

    public static string OfLog(Role role) => $"{LogPrefix}{role.ToString().ToLowerInvariant()}";
}
