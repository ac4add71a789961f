namespace Paxos.Protocol.Raft;

/// <summary>
/// What the leader knows of another member's log. The knowledge belongs to one incarnation, because a node that replaces a lost one begins
/// with an empty log.
/// </summary>
/// <param name="next">A guess of the first slot that the member lacks.</param>
internal sealed class Follower(Member member, ulong next, RetryDelays retry, int burstPages = 1)
{
    // Each member has its own. With the timeout of a fast member, copies of unanswered entries would fill the link to a slow one.
    private readonly AnswerTimes answers = new(retry);

    // The unanswered messages that reach the end of the window of slots. A member that catches up gets pages of many small entries.
    private readonly Queue<(ulong Last, ulong SentMs)> pages = new();
    private readonly BurstSize bursts = new(burstPages);

    // True until the end of the common log is found. Meanwhile, there is only one message at a time.
    private bool isProbing = true;

    // Null if every message was answered.
    private Unanswered? request;

    // The last slot of a message whose answer is timed.
    private (ulong Slot, ulong SentMs)? timed;

    // The commit index in the last message.
    private ulong toldCommitted;

    public Member Member => member;

    /// <summary>The member has the leader's log up to this slot on its disk. It never decreases.</summary>
    public ulong Match { get; private set; }

    /// <summary>The first slot of the next message. Only a guess, but always after <see cref="Match"/>.</summary>
    public ulong Next { get; private set; } = next;

    /// <summary>The member knows that the slots up to this one are committed.</summary>
    public ulong Committed { get; private set; }

    public bool IsBehind(ServerLog log) => Match < log.Last || Committed < log.Committed;

    /// <summary>Returns true if a message is to be sent now, ahead of the answers to earlier ones (T 10.2.2).</summary>
    /// <param name="window">The maximum number of slots that are sent and not answered.</param>
    public bool MaySend(ServerLog log, int window)
    {
        if (isProbing)
            return request is null && IsBehind(log);
        if (Next > log.Last)
            return toldCommitted < log.Committed;
        return Next - Match <= (ulong)window || (pages.Count > 0 && pages.Count < bursts.Pages);
    }

    public void OnSent(ulong last, ulong committed, int window, Now now)
    {
        if (!isProbing && last >= Next && last - Match >= (ulong)window)
            pages.Enqueue((last, now.MonotonicMs));
        toldCommitted = committed;
        if (!isProbing)
            Next = last + 1;
        request ??= new Unanswered(now, answers.Wait());
        timed ??= (last, now.MonotonicMs);
    }

    /// <summary>The member must first get a snapshot.</summary>
    public void OnOffered(Now now)
    {
        GoBack();
        request ??= new Unanswered(now, answers.Wait());
    }

    public void OnMatch(Appended answer, ulong roundTripMs, Now now)
    {
        while (pages.TryPeek(out var page) && page.Last <= answer.Slot)
            bursts.OnArrived(1, now.MonotonicMs - pages.Dequeue().SentMs, roundTripMs);
        if (timed is var (slot, sentMs) && answer.Slot >= slot)
        {
            answers.Add(now.MonotonicMs - sentMs, request is { IsRepeated: true } ? request.WaitMs : 0);
            timed = null;
        }
        isProbing = false;
        Match = Math.Max(Match, answer.Slot);
        Next = Math.Max(Next, Match + 1);
        Committed = Math.Max(Committed, answer.Committed);
        request = Match + 1 < Next || Committed < toldCommitted ? new Unanswered(now, answers.Wait()) : null;
    }

    /// <summary>Goes back to where the logs may be equal. Returns false if the refusal is late.</summary>
    public bool OnRefusal(Appended answer, ServerLog log)
    {
        // The member has written the slot since then, or another refusal came first.
        if (answer.Slot <= Match || answer.Slot >= Next || (isProbing && answer.Slot + 1 != Next))
            return false;
        isProbing = true;
        (request, timed) = (null, null);
        EndBurst();
        // There is one refusal for each term in which the logs differ, not one for each slot (P 5.3).
        Next = Math.Max(Match, log.LastUpTo(answer.HintSlot, answer.HintTerm)) + 1;
        return true;
    }

    /// <summary>Returns true if the unanswered entries must be sent again now.</summary>
    public bool OnRetry(Now now)
    {
        if (request?.TryRepeat(now, retry) != true)
            return false;
        GoBack();
        return true;
    }

    /// <summary>The member may have missed messages, or has restarted and does not know who leads.</summary>
    public void Reset()
    {
        GoBack();
        (request, timed, Committed) = (null, null, 0);
    }

    private void GoBack()
    {
        if (!isProbing)
            Next = Match + 1;
        isProbing = true;
        EndBurst();
    }

    private void EndBurst()
    {
        pages.Clear();
        bursts.OnTimeout();
    }

    public void Write(CanonicalWriter writer)
    {
        writer.Node(Member.Id);
        writer.Incarnation(Member.Incarnation);
        writer.Number(Match);
        writer.Number(Next);
        writer.Number(Committed);
        writer.Number(toldCommitted);
        writer.Flag(isProbing);
        writer.Flag(request is not null);
        request?.Write(writer);
        writer.Flag(timed is not null);
        writer.Number(timed?.Slot ?? 0);
        writer.Number(timed?.SentMs ?? 0);
        answers.Write(writer);
    }

    public static Follower Read(ref CanonicalReader reader, RetryDelays retry)
    {
        var follower = new Follower(new Member(reader.Node(), reader.Incarnation()), 0, retry)
        {
            Match = reader.Number(),
            Next = reader.Number(),
            Committed = reader.Number(),
            toldCommitted = reader.Number(),
            isProbing = reader.Flag(),
            request = reader.Flag() ? Unanswered.Read(ref reader) : null,
        };
        var isTimed = reader.Flag();
        var (slot, sentMs) = (reader.Number(), reader.Number());
        follower.timed = isTimed ? (slot, sentMs) : null;
        follower.answers.Read(ref reader);
        return follower;
    }
}
