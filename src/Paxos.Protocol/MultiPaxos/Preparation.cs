namespace Paxos.Protocol.MultiPaxos;

/// <summary>
/// Counts the promises of one phase 1, and gathers the entries that they report. A promise counts when its last page has arrived.
/// </summary>
/// <remarks>
/// A voter that has trimmed some of the slots cannot report their entries, so this node must catch up first. This is not necessary if a
/// quorum of other voters has trimmed none of these slots, which helps if no snapshot with them can be read.
/// </remarks>
internal sealed class Preparation(ulong from, Configuration configuration, AnswerTimes answers, RetryDelays retry)
{
    // The next page of each voter that has not sent its last one.
    private readonly SortedDictionary<NodeId, (ulong From, Unanswered Question)> pages = [];
    private Quorum promised = new(configuration);
    private Known known;

    // Only voters that have trimmed none of the slots.
    private Quorum untrimmed = new(configuration);
    private Known knownToUntrimmed;

    // A voter knows that all slots up to this one are chosen.
    private readonly record struct Known(ulong Through, NodeId Voter);

    public AdoptedEntries Adopted { get; } = new(from);

    public bool IsComplete => promised.CompletesPhase1;

    /// <summary>The last slot that the quorum knows to be chosen, and the voter that knows it.</summary>
    public (ulong Through, NodeId Voter) Chosen =>
        untrimmed.CompletesPhase1 ? (knownToUntrimmed.Through, knownToUntrimmed.Voter) : (known.Through, known.Voter);

    public void Begin(Now now)
    {
        foreach (var voter in configuration.Voters.AsSpan())
            pages[voter.Id] = (from, new Unanswered(now, retry.Base));
    }

    /// <summary>Returns true if the voter has another page.</summary>
    public bool On(NodeId node, Promise promise, Now now)
    {
        // This page was counted before, or it answers an earlier question.
        if (!pages.TryGetValue(node, out var awaited) || awaited.From != promise.From || promised.Contains(node))
            return false;
        answers.Add(awaited.Question, now);
        if (promise.ChosenThrough > known.Through)
            known = new Known(promise.ChosenThrough, node);
        foreach (var proposal in promise.Accepted.AsSpan())
            Adopted.Add(proposal);
        if (promise.Next > 0)
        {
            pages[node] = (promise.Next, new Unanswered(now, answers.Wait()));
            return true;
        }
        pages.Remove(node);
        promised.Add(node);
        if (promise.TrimmedThrough >= from)
            return false;
        untrimmed.Add(node);
        if (promise.ChosenThrough > knownToUntrimmed.Through)
            knownToUntrimmed = new Known(promise.ChosenThrough, node);
        return false;
    }

    /// <summary>Returns the page that this voter must be asked for again now, or null.</summary>
    public ulong? Repeat(NodeId node, Now now) =>
        pages.TryGetValue(node, out var page) && page.Question.TryRepeat(now, retry) ? page.From : null;

    public void Expire()
    {
        foreach (var (_, question) in pages.Values)
            question.Expire(retry);
    }

    public void Write(CanonicalWriter writer)
    {
        promised.Write(writer);
        writer.Number(known.Through);
        writer.Node(known.Voter);
        untrimmed.Write(writer);
        writer.Number(knownToUntrimmed.Through);
        writer.Node(knownToUntrimmed.Voter);
        writer.Number((ulong)pages.Count);
        foreach (var (node, page) in pages)
        {
            writer.Node(node);
            writer.Number(page.From);
            page.Question.Write(writer);
        }
        Adopted.Write(writer);
    }

    public void Read(ref CanonicalReader reader)
    {
        promised = Quorum.Read(configuration, ref reader);
        known = new Known(reader.Number(), reader.Node());
        untrimmed = Quorum.Read(configuration, ref reader);
        knownToUntrimmed = new Known(reader.Number(), reader.Node());
        for (var count = reader.Number(); count > 0; count--)
            pages[reader.Node()] = (reader.Number(), Unanswered.Read(ref reader));
        Adopted.Read(ref reader);
    }
}
