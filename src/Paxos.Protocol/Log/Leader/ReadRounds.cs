namespace Paxos.Protocol.Log;

/// <summary>
/// The linearizable reads that wait at a leader. In each round, the leader asks the voters whether they have promised a higher ballot. If a
/// quorum has not, no other leader can have chosen anything before the round started. So a read joins only a round that starts after it has
/// arrived. "Paxos Made Live" uses a lease instead.
/// </summary>
/// <remarks>
/// A voter may also confirm the ballot for a read of its own node, before that read leaves (<see cref="Vouch"/>). That confirmation is
/// later than the beginning of this read, but perhaps not of the others in the round. So it counts for this read alone.
/// </remarks>
internal sealed class ReadRounds
{
    /// <summary>The maximum number of rounds under way, at a leader or at a client.</summary>
    public const int Window = 64;

    // The rounds with unanswered reads, the oldest first.
    private readonly List<Started> started = [];
    private List<Request> arrived = [];
    private ulong lastRound;

    public Pacing Pacing { get; } = new(nearLimit: 1, Window);

    public bool IsUnderWay => started.Count > 0;

    /// <summary>The number of the newest round under way. Its confirmations count for the earlier rounds too.</summary>
    public ulong Round => started[^1].Number;

    /// <summary>Returns when the waiting reads may start a round, or null if none waits for that.</summary>
    public ulong? HeldUntilMs => arrived.Count > 0 ? Pacing.HeldUntilMs(started.Count) : null;

    /// <param name="isVouched">True if the asker has confirmed the ballot of this leader after the read began.</param>
    public void Add(NodeId from, ulong id, bool isVouched = false) => arrived.Add(new Request(from, id, isVouched));

    /// <summary>Starts a round for all waiting reads, if one is due. The leader must then ask the voters to confirm it.</summary>
    public bool TryStart(Configuration configuration, ulong chosenThrough, Now now)
    {
        if (arrived.Count == 0 || !Pacing.MayStart(started.Count, now.MonotonicMs))
            return false;
        Pacing.OnStarted(now.MonotonicMs);
        started.Add(new Started(++lastRound, chosenThrough, arrived) { Confirmed = new Quorum(configuration) });
        arrived = [];
        return true;
    }

    /// <summary>Returns true if each read of the newest round has a quorum with this voter and its own asker.</summary>
    public bool NeedsOnly(NodeId voter, Configuration configuration)
    {
        foreach (var read in started[^1].Reads)
        {
            var quorum = new Quorum(configuration);
            if (!read.IsVouched || !quorum.Add(voter) || !quorum.Add(read.From) || !quorum.CompletesPhase2)
                return false;
        }
        return true;
    }

    public bool IsConfirmedBy(NodeId voter) => started[^1].Confirmed.Contains(voter);

    /// <summary>A voter confirms the leader in a round, and so in the earlier ones. The reads that have a quorum are answered.</summary>
    public void Confirm(NodeId voter, ulong confirmedRound, Effects effects)
    {
        foreach (var round in started)
        {
            if (round.Number <= confirmedRound && confirmedRound <= lastRound && round.Confirmed.Add(voter))
                Answer(round, effects);
        }
        started.RemoveAll(static round => round.Reads.Count == 0);
    }

    private static void Answer(Started round, Effects effects)
    {
        var unanswered = 0;
        for (var i = 0; i < round.Reads.Count; i++)
        {
            var (read, quorum) = (round.Reads[i], round.Confirmed);
            if (read.IsVouched)
                quorum.Add(read.From);
            if (quorum.CompletesPhase2)
                effects.SendNow(read.From, new ReadConfirmed(read.Id, round.Mark));
            else
                round.Reads[unanswered++] = read;
        }
        round.Reads.RemoveRange(unanswered, round.Reads.Count - unanswered);
    }

    /// <summary>
    /// Ends the rounds, because the voters may have changed. Their reads join the next one. No asker counts any more, because another
    /// incarnation may have its name now.
    /// </summary>
    public void Restart()
    {
        arrived = [.. arrived.Concat(started.SelectMany(round => round.Reads)).Select(read => read with { IsVouched = false })];
        started.Clear();
    }

    public void RefuseAll(NodeId leader, Effects effects)
    {
        Restart();
        foreach (var read in arrived)
            effects.SendNow(read.From, new Refused(read.Id, Refusal.NotLeader, leader));
        arrived.Clear();
    }

    public void Write(CanonicalWriter writer)
    {
        Write(arrived, writer);
        writer.Number(lastRound);
        writer.Number((ulong)started.Count);
        foreach (var round in started)
        {
            writer.Number(round.Number);
            writer.Number(round.Mark);
            Write(round.Reads, writer);
            round.Confirmed.Write(writer);
        }
    }

    public void Read(Configuration configuration, ref CanonicalReader reader)
    {
        arrived = ReadRequests(ref reader);
        lastRound = reader.Number();
        started.Clear();
        for (var count = reader.Number(); count > 0; count--)
        {
            var round = new Started(reader.Number(), reader.Number(), ReadRequests(ref reader));
            round.Confirmed = Quorum.Read(configuration, ref reader);
            started.Add(round);
        }
    }

    private static void Write(List<Request> reads, CanonicalWriter writer)
    {
        writer.Number((ulong)reads.Count);
        foreach (var (from, id, isVouched) in reads)
        {
            writer.Node(from);
            writer.Number(id);
            writer.Flag(isVouched);
        }
    }

    private static List<Request> ReadRequests(ref CanonicalReader reader)
    {
        var reads = new List<Request>();
        for (var count = reader.Number(); count > 0; count--)
            reads.Add(new Request(reader.Node(), reader.Number(), reader.Flag()));
        return reads;
    }

    private readonly record struct Request(NodeId From, ulong Id, bool IsVouched);

    /// <param name="Mark">The last chosen slot when the round started.</param>
    private sealed record Started(ulong Number, ulong Mark, List<Request> Reads)
    {
        // A field, because a property would return a copy.
        public Quorum Confirmed;
    }
}
