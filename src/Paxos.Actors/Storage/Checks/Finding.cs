namespace Paxos.Actors.Storage;

/// <summary>The five questions that each journal answers. docs/operations/journal.md has a table of the answers.</summary>
internal enum JournalQuestion
{
    /// <summary>Is a commit durable?</summary>
    IsDurable,

    /// <summary>Do reads see only committed records?</summary>
    ReadsCommitted,

    /// <summary>Is this process the only writer, and is it still?</summary>
    IsOnlyWriter,

    /// <summary>Does the table hold only this node's records, and is it the table that the plugin finds?</summary>
    OwnsTable,

    /// <summary>Does this connection still lead to a server that takes writes?</summary>
    TakesWrites,
}

/// <summary>In the order from the best answer to the worst.</summary>
internal enum JournalAnswer
{
    Yes,
    Unknown,
    No,
}

/// <summary>Why an answer is not a plain yes.</summary>
internal enum Flaw
{
    None,

    /// <summary>The node cannot ask.</summary>
    Unchecked,

    /// <summary>The check has not reached the database since the node started.</summary>
    Unreached,

    /// <summary>The server would not sync a commit, but the node makes it do so.</summary>
    CommitForced,

    /// <summary>A crash loses commits.</summary>
    NotDurable,

    /// <summary>Whether a crash loses commits depends on facts that the node cannot see.</summary>
    DurabilityAtRisk,
    InMemory,

    /// <summary>A failover to a replica that is meant to be synchronous can lose commits.</summary>
    Unreplicated,

    /// <summary>The text of the finding is the path of a file that was deleted or replaced.</summary>
    FileLost,
    SecondProcess,

    /// <summary>A pooler shares the server's sessions among its clients, so no lock holds.</summary>
    SharedSessions,

    /// <summary>Another node has used the table first.</summary>
    OtherOwner,
    ForeignRecords,
    UnfitTable,
    ReadOnly,
    NoAnswer,
}

/// <summary>An answer to one question. <see cref="JournalPolicy"/> decides what follows from it.</summary>
/// <param name="Text">The cause and the remedy. For <see cref="Flaw.Unchecked"/>, it is only the cause.</param>
internal sealed record Finding(JournalQuestion Question, JournalAnswer Answer, Flaw Flaw, string Text)
{
    public static Finding Yes(JournalQuestion question) => new(question, JournalAnswer.Yes, Flaw.None, "");

    public static Finding No(JournalQuestion question, Flaw flaw, string text) => new(question, JournalAnswer.No, flaw, text);

    public static Finding Unchecked(JournalQuestion question, string cause) => new(question, JournalAnswer.Unknown, Flaw.Unchecked, cause);

    /// <summary>Returns the given findings, and a yes for each other question.</summary>
    public static IReadOnlyList<Finding> AllYesBut(params IReadOnlyList<Finding> given) => Complete(given, Yes);

    /// <summary>Returns the given findings, and an unknown answer for each other question.</summary>
    public static IReadOnlyList<Finding> AllUncheckedBut(string cause, params IReadOnlyList<Finding> given) =>
        Complete(given, question => Unchecked(question, cause));

    private static List<Finding> Complete(IReadOnlyList<Finding> given, Func<JournalQuestion, Finding> answer) =>
        [.. given, .. Enum.GetValues<JournalQuestion>().Except(given.Select(finding => finding.Question)).Select(answer)];
}
