using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;

namespace Paxos.Actors.Storage;

/// <summary>Decides what a node does about the answers of its journal, after the checks have mended what they can.</summary>
/// <remarks>
/// Invariant: a node writes no record while it knows that a crash would lose it, or that the table is not its own, or before its
/// check has reached the database. Each other answer than yes is a notice, because a check can fail on all nodes while their journals
/// work.
/// </remarks>
internal static class JournalPolicy
{
    /// <param name="isNew">
    /// True if the table has no records of the node yet, so that another table costs nothing. An unfit table refuses records instead of
    /// losing them, so a node that has some there goes on.
    /// </param>
    /// <exception cref="PaxosConfigurationException">The node must not start.</exception>
    public static void Admit(IEnumerable<Finding> findings, bool isNew)
    {
        var refusals = findings.Where(finding =>
            finding.Flaw is Flaw.NotDurable or Flaw.SecondProcess or Flaw.OtherOwner || (isNew && finding.Flaw == Flaw.UnfitTable));
        if (refusals.FirstOrDefault() is { } refusal)
            throw new PaxosConfigurationException(refusal.Text);
    }

    /// <summary>Refuses a journal in memory. Call it if peers may rely on the votes of this node.</summary>
    /// <inheritdoc cref="Admit" path="/exception"/>
    public static void RefuseMemory(IEnumerable<Finding> findings)
    {
        if (findings.FirstOrDefault(finding => finding.Flaw == Flaw.InMemory) is { } memory)
        {
            throw new PaxosConfigurationException(
                $"{memory.Text} It needs paxos.single-node or the test kit. Otherwise, remove the setting of that journal.");
        }
    }

    /// <summary>Returns why a running node must write nothing until the cause is gone, or null.</summary>
    public static string? WhyNoWrites(IEnumerable<Finding> findings) => findings
        .FirstOrDefault(finding => finding.Flaw is Flaw.NotDurable or Flaw.Unreached or Flaw.SecondProcess or Flaw.OtherOwner)?.Text;

    /// <summary>Returns why a running node must stop for good, or null. Its memory and its journal may differ by then.</summary>
    public static Fatal? FaultOf(IEnumerable<Finding> findings) => findings
        .Select(finding => finding.Flaw switch
        {
            Flaw.SecondProcess => new Damaged($"{finding.Text} Then restart this node.", NeedsRestart: true),
            Flaw.OtherOwner => new Damaged(finding.Text),
            Flaw.FileLost => new FileLost(finding.Text),
            _ => (Fatal?)null,
        })
        .FirstOrDefault(fault => fault is not null);

    /// <summary>Returns the notices for a node that goes on. <see cref="WhyNoWrites"/> is a notice of the node's storage instead.</summary>
    public static IReadOnlyList<Notice> NoticesOf(string journal, IReadOnlyList<Finding> findings) =>
    [
        .. findings.Where(finding => finding.Flaw is not (Flaw.None or Flaw.Unchecked or Flaw.NotDurable or Flaw.Unreached))
            .Select(finding => NoticeOf(journal, finding)),
        .. findings.Where(finding => finding.Flaw == Flaw.Unchecked).ToList() is [_, ..] open ? [Unchecked(journal, open)] : (Notice[])[],
    ];

    private static Notice NoticeOf(string journal, Finding finding) => new($"{finding.Flaw}", finding.Text)
    {
        IsInStatus = finding.Answer != JournalAnswer.Yes,
        WhenCleared = finding.Flaw switch
        {
            Flaw.NoAnswer => $"The journal {journal} answers again.",
            Flaw.CommitForced => $"The server of the journal {journal} syncs each commit by itself again.",
            Flaw.Unreplicated => $"The journal {journal} no longer runs ahead of a synchronous replica.",
            _ => null,
        },
    };

    private static Notice Unchecked(string journal, List<Finding> open)
    {
        var questions = open.Select(finding => finding.Question).Distinct().Order().ToList();
        var duties = string.Concat(questions.Select(question => $"Make sure that {DutyOf(question)}. "));
        var causes = string.Join(' ', open.Select(finding => $"{finding.Text.ReplaceLineEndings(" ").TrimEnd('.')}.").Distinct());
        return new Notice(string.Join(',', questions), $"The journal {journal} is not checked. {duties}{causes}")
        {
            AlertsFor = TimeSpan.Zero,
        };
    }

    private static string DutyOf(JournalQuestion question) => question switch
    {
        JournalQuestion.IsDurable => "it syncs each write, and holds records of 16 MiB",
        JournalQuestion.ReadsCommitted => "its reads see only committed records",
        JournalQuestion.IsOnlyWriter => "no copy of this node runs",
        JournalQuestion.OwnsTable => "its table has only this node's records",
        _ => "its connections follow a failover",
    };
}
