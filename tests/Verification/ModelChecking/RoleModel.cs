using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.Scenarios.Invariants;
using Timer = Paxos.Protocol.Timer;

namespace Paxos.Verification.ModelChecking;

/// <summary>
/// Makes the steps of a real role behind a real <see cref="Outbox"/>. Between steps, only the role's <see cref="Shell"/> is kept.
/// </summary>
/// <remarks>
/// <para>
/// A crash keeps any prefix of the writes in progress. Instead of a list of these writes, the check decides for each write when it is
/// issued: it becomes durable at once, or it is the first that a later crash will lose. In the second case, the role is doomed.
/// </para>
/// <para>This covers every run. A write that becomes durable late only delays messages, as the network may do anyway.</para>
/// <para>
/// It adds no impossible run. A doomed role continues until its crash, but its <see cref="Outbox"/> releases nothing that depends on the
/// lost write.
/// </para>
/// </remarks>
internal abstract class RoleModel(Letters letters, Facts facts) : IHost
{
    // The messages that left at once, and then those that left after each durable write.
    private readonly List<Leaving> leaving = [];
    private readonly List<Event> writes = [];

    protected Facts Facts { get; } = facts;

    protected Letters Letters { get; } = letters;

    public Step Crash(Shell shell) => new(new Shell(shell.Journal, shell.Journal, null, Restarted(shell.History)), []);

    protected abstract byte[] Recover(byte[] journal, Event @event);

    protected abstract IEnumerable<Send> Address(NodeId to, Message message);

    protected virtual History Remember(History history, Event durable) => history;

    protected virtual History Remember(History history, Message left) => history;

    protected virtual History Restarted(History history) => history;

    /// <summary>
    /// Returns the step in which every write is durable. Then there is one step for each write as the first lost one, in which the role is
    /// doomed. A role that was already doomed has only one result.
    /// </summary>
    protected Step[] CarryOut(Shell shell, byte[] live, History history, Effects effects, BrokenInvariant? broken)
    {
        writes.Clear();
        leaving.Clear();
        leaving.Add(new Leaving());
        var outbox = new Outbox();
        if (shell.Lost is { } lost)
        {
            var underWay = new Effects();
            underWay.Persist(lost);
            outbox.Add(underWay, this);
            outbox.Add(effects, this);
            return [After(shell, live, history, broken, durable: 0, lost)];
        }
        outbox.Add(effects, this);
        foreach (var _ in writes.ToArray())
        {
            leaving.Add(new Leaving());
            outbox.Persisted();
        }
        var steps = new Step[writes.Count + 1];
        steps[0] = After(shell, live, history, broken, writes.Count, null);
        for (var kept = 0; kept < writes.Count; kept++)
            steps[kept + 1] = After(shell, live, history, broken, kept, writes[kept]);
        return steps;
    }

    protected static byte[] Bytes(Action<CanonicalWriter> write)
    {
        var writer = new CanonicalWriter();
        write(writer);
        return writer.Written.ToArray();
    }

    private Step After(Shell shell, byte[] live, History history, BrokenInvariant? broken, int durable, Event? lost)
    {
        var journal = shell.Journal;
        var said = 0UL;
        var acknowledged = 0UL;
        var released = new SortedSet<Send>();
        foreach (var @event in writes.Take(durable))
        {
            journal = Recover(journal, @event);
            history = Remember(history, @event);
            if (@event is ValueChosen chosen)
                said |= Facts.Bit(chosen.Value);
        }
        foreach (var group in leaving.Take(durable + 1))
        {
            acknowledged |= group.Acknowledged;
            foreach (var (to, message) in group.Messages)
            {
                released.UnionWith(Address(to, message));
                history = Remember(history, message);
                if (message is Chosen chosen)
                    said |= Facts.Bit(chosen.Value);
            }
        }
        return new Step(new Shell(live, journal, lost, history), [.. released], writes.Count, said | acknowledged, acknowledged, broken);
    }

    void IHost.Persist(Event @event) => writes.Add(@event);

    void IHost.Send(NodeId to, Message message) => leaving[^1].Messages.Add((to, message));

    void IHost.StartTimer(Timer timer, TimeSpan min, TimeSpan max) { }

    void IHost.StopTimer(Timer timer) { }

    void IHost.Tell(Effect.Told told)
    {
        if (told is Effect.Chosen chosen)
            leaving[^1].Acknowledged |= Facts.Bit(chosen.Value);
    }

    private sealed class Leaving
    {
        public List<(NodeId To, Message Message)> Messages { get; } = [];

        public ulong Acknowledged { get; set; }
    }
}
