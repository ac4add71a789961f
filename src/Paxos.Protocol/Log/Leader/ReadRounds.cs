namespace Paxos.Protocol.Log;

/// <summary>
/// The linearizable reads that wait at a leader. In each round, the leader asks the voters whether they have promised a higher ballot. If a
/// quorum has not, no other leader can have chosen anything before the round started. So a read joins only a round that starts after it has
/// arrived. "Paxos Made Live" uses a lease instead.
/// </summary>
internal sealed class ReadRounds
{
    private List<(NodeId From, ulong Id)> arrived = [];
    private List<(NodeId From, ulong Id)> confirming = [];
    private Quorum confirmed;
    private ulong round;
    private ulong mark;

    public bool IsUnderWay => confirming.Count > 0;

    public bool HasWaiting => arrived.Count > 0;

    public void Add(NodeId from, ulong id) => arrived.Add((from, id));

    /// <summary>The number of the round under way, or of the last one.</summary>
    public ulong Round => round;

    /// <summary>Starts a round for all waiting reads. The leader must then ask the voters to confirm that it still leads.</summary>
    public void Start(Configuration configuration, ulong chosenThrough)
    {
        Assertion.Holds(!IsUnderWay, Assertion.Linearizable, "A round of reads starts before the last one has ended.");
        (confirming, arrived) = (arrived, confirming);
        confirmed = new Quorum(configuration);
        mark = chosenThrough;
        round++;
    }

    public bool IsConfirmedBy(NodeId voter) => confirmed.Contains(voter);

    /// <summary>A voter confirms the leader in a round. After a quorum, the reads of the round are answered.</summary>
    public void Confirm(NodeId voter, ulong confirmedRound, Configuration configuration, Effects effects)
    {
        if (!IsUnderWay || confirmedRound != round || !confirmed.Add(voter) || confirmed.Count < configuration.Rule.Phase2)
            return;
        foreach (var (asker, id) in confirming)
            effects.SendNow(asker, new ReadConfirmed(id, mark));
        confirming.Clear();
    }

    /// <summary>Ends the round, because the voters may have changed. Its reads join the next one.</summary>
    public void Restart()
    {
        arrived.AddRange(confirming);
        confirming.Clear();
    }

    public void RefuseAll(NodeId leader, Effects effects)
    {
        Restart();
        foreach (var (from, id) in arrived)
            effects.SendNow(from, new Refused(id, Refusal.NotLeader, leader));
        arrived.Clear();
    }

    public void Write(CanonicalWriter writer)
    {
        foreach (var list in (ReadOnlySpan<List<(NodeId From, ulong Id)>>)[arrived, confirming])
        {
            writer.Number((ulong)list.Count);
            foreach (var (from, id) in list)
            {
                writer.Node(from);
                writer.Number(id);
            }
        }
        confirmed.Write(writer);
        writer.Number(round);
        writer.Number(mark);
    }

    public void Read(Configuration configuration, ref CanonicalReader reader)
    {
        foreach (var list in (ReadOnlySpan<List<(NodeId From, ulong Id)>>)[arrived, confirming])
        {
            list.Clear();
            for (var count = reader.Number(); count > 0; count--)
                list.Add((reader.Node(), reader.Number()));
        }
        confirmed = Quorum.Read(configuration, ref reader);
        round = reader.Number();
        mark = reader.Number();
    }
}
