using Paxos.Protocol.Log;
using Paxos.Protocol.Raft;

namespace Paxos.Protocol.Tests.Raft;

public sealed class ServerLogTests
{
    // The journal deletes old records late, and a few at a time. Those of deleted entries may be left.
    [Fact]
    public void A_log_is_the_same_after_a_restart()
    {
        for (var seed = 0; seed < 2_000; seed++)
        {
            var random = new Random(seed);
            var (log, records, journal) = (new ServerLog(Three.Voters), new JournalRecords(new RaftProtocol()), new List<Event>());
            var (term, first) = (1UL, 1UL);
            for (var step = 0; step < 60; step++)
            {
                var effects = new Effects();
                term += (ulong)random.Next(2);
                var slot = log.Committed + (ulong)random.Next((int)(log.Last - log.Committed) + 1);
                if (random.Next(4) > 0)
                    log.Write(slot + 1, new Written(term, Entry.NoOp), effects);
                else if (random.Next(2) == 0)
                    log.Commit(slot);
                else if (random.Next(3) > 0 && log.Committed > log.TrimmedThrough)
                    Trim(log.Committed, log.TermAt(log.Committed), effects);
                else
                    Trim(log.Last + (ulong)random.Next(3) + 1, term, effects);
                foreach (var persist in effects.OfType<Effect.Persist>())
                {
                    journal.Add(persist.Event);
                    records.Add((ulong)journal.Count, persist.Event);
                }
                first = Math.Min(records.Needed, first + (ulong)random.Next(4));

                var restarted = new ServerLog(Three.Voters);
                foreach (var @event in journal.Skip((int)first - 1))
                {
                    if (@event is EntryWritten written)
                        restarted.Recover(written);
                    else
                        restarted.Recover((RaftTrimmed)@event);
                }
                Assert.Equal(Text(log), Text(restarted));
            }

            void Trim(ulong through, ulong throughTerm, Effects effects)
            {
                log.Trim(through, throughTerm, log.InForce);
                effects.Persist(log.Trimmed(term, default));
            }
        }
    }

    private static string Text(ServerLog log)
    {
        var entries = log.Last == log.TrimmedThrough ? [] : log.From(log.TrimmedThrough + 1, int.MaxValue);
        return $"{log.TrimmedThrough} in term {log.TrimmedTerm}: {string.Join(" ", entries)}";
    }
}
