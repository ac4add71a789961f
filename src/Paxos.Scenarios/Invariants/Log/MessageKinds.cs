using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Scenarios.Invariants;

/// <summary>What a scenario must know about messages. The names and receivers are those of single-decree Paxos.</summary>
internal static class MessageKinds
{
    public static readonly string[] Names =
    [
        nameof(Prepare), nameof(Promise), nameof(Accept), nameof(Accepted), nameof(Nack),
        nameof(Query), nameof(Report), nameof(Learn), nameof(Chosen), nameof(Copy), nameof(Copies),
    ];

    /// <summary>Returns the ballot of the message. Null: it has none.</summary>
    public static Ballot? BallotOf(this Message message) => message switch
    {
        Prepare m => m.Ballot,
        Promise m => m.Ballot,
        Accept m => m.Ballot,
        Accepted m => m.Ballot,
        Nack m => m.Ballot,
        Query m => m.Ballot,
        Report m => m.Ballot,
        _ => LogMessageKinds.BallotOf(message),
    };

    /// <summary>Returns true if the text is the message's ballot, its slot, or everything between its parentheses.</summary>
    public static bool IsAbout(this Message message, string text) =>
        text == message.BallotOf()?.ToString()
        || text == LogMessageKinds.SlotOf(message)
        || message.ToString() == $"{message.GetType().Name}({text})";

    /// <summary>Returns the roles that receive the message.</summary>
    public static ReadOnlySpan<Role> TakenBy(Message message) => message switch
    {
        Prepare or Accept or Query or Copy or Copies => [Role.Acceptor],
        Promise or Accepted or Nack or Report => [Role.Proposer],
        Learn => [Role.Acceptor, Role.Learner],
        _ => [Role.Acceptor, Role.Proposer, Role.Learner],
    };
}
