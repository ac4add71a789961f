using Paxos.Actors.Monitoring;

namespace Paxos.Actors.Storage;

/// <summary>Decides what a node does about the answers of its journal, after the checks have mended what they can.</summary>
/// <remarks>
/// Invariant: every answer other than yes stops the node or raises a notice. The list of flaws that stop a node must not grow, because a
/// setup that starts with one release must start with the next.
/// </remarks>
internal static class JournalPolicy
{
    /// <summary>Returns why the node must not use its journal, or null.</summary>
    /// <param name="managed">The dialect of a database that the node manages. Null: any other journal.</param>
    /// <param name="isNew">True while a node without records is being started.</param>
    public static string? WhyStop(IEnumerable<Finding> findings, Dialect? managed, bool isNew) => findings.FirstOrDefault(
        finding => (finding.Flaw, managed) switch
        {
            (Flaw.NotDurable or Flaw.SecondProcess or Flaw.OtherOwner, Dialect.Postgres) => true,
            (Flaw.UnfitTable, not null) => isNew,
            _ => false,
        })?.Text;

    /// <summary>Returns the notices for a node that goes on.</summary>
    public static IReadOnlyList<Notice> NoticesOf(string journal, IReadOnlyList<Finding> findings) =>
    [
        .. findings.Where(finding => finding.Flaw is not (Flaw.None or Flaw.Unchecked)).Select(finding => NoticeOf(journal, finding)),
        .. findings.Where(finding => finding.Flaw == Flaw.Unchecked).ToList() is [_, ..] open ? [Unchecked(journal, open)] : (Notice[])[],
    ];

    private static Notice NoticeOf(string journal, Finding finding) => new($"{finding.Flaw}", finding.Text)
    {
        IsInStatus = finding.Answer != JournalAnswer.Yes,
        WhenCleared = finding.Flaw switch
        {
            Flaw.NoAnswer => $"The journal {journal} answers again.",
            Flaw.CommitForced => $"The server of the journal {journal} syncs each commit by itself again.",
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
