using System.Collections.Immutable;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Scenarios.Invariants;
using Timer = Paxos.Protocol.Timer;

namespace Paxos.Verification.ModelChecking;

/// <summary>Runs a role of a node during one move, with its outbox and its journal.</summary>
internal sealed class LogRoleHost : IHost
{
    private readonly LogCast cast;
    private readonly LogCascade cascade;
    private readonly int place;
    private readonly Outbox outbox = new();
    private readonly Queue<Event> writing = [];
    private readonly Effects effects = new();
    private byte[] journal;
    private EquatableArray<Event> records;
    private bool isDoomed;

    public LogRoleHost(LogCast cast, LogCascade cascade, int place, LogRoleState state, bool restarts)
    {
        this.cast = cast;
        this.cascade = cascade;
        this.place = place;
        Role = state.Role;
        journal = state.Journal;
        records = state.Records;
        Running = cast.Wake(place, Role, restarts ? journal : state.Live);
        isDoomed = state.IsDoomed && !restarts;
        if (!isDoomed)
            return;
        // This write never becomes durable, so it holds back everything after it.
        var underWay = new Effects();
        underWay.Persist(new RoundsReserved(0));
        outbox.Add(underWay, this);
    }

    public Role Role { get; }

    public IJournaledRole Running { get; }

    /// <summary>True if the role has issued a write in this move, even if a crash will lose it.</summary>
    public bool HasWritten { get; private set; }

    public LogRoleState State => new(Role, LogCast.Bytes(Running), journal, records, isDoomed);

    private bool MayDelete => cast.Options.Snapshots > 0 && Role == cast.Storing;

    public void Act(Action<Effects> act)
    {
        effects.Clear();
        try
        {
            act(effects);
        }
        catch (InvariantException e)
        {
            // The other invariants say that a term of Raft has one leader, and only the entries of this leader.
            cascade.Break(Enum.TryParse(e.Invariant, out Invariant broken) ? broken : Invariant.OneValueABallot, e.Message);
        }
        outbox.Add(effects, this);
        while (!isDoomed && writing.TryDequeue(out var write))
        {
            if (cascade.Loses(write))
            {
                isDoomed = true;
                break;
            }
            AddToJournal(write);
            outbox.Persisted();
        }
    }

    private void AddToJournal(Event write)
    {
        if (MayDelete)
        {
            var needed = Needed([.. records, write]);
            journal = Recover(null, needed);
            records = needed;
        }
        else
        {
            journal = Recover(journal, [write]);
        }
        cascade.IsDurable(write);
    }

    private byte[] Recover(byte[]? state, ImmutableArray<Event> events)
    {
        var role = cast.Create(place, Role, state);
        foreach (var @event in events)
            role.Recover(@event);
        return LogCast.Bytes(role);
    }

    private ImmutableArray<Event> Needed(ImmutableArray<Event> all)
    {
        var needed = new JournalRecords(cast.Protocol);
        for (var i = 0; i < all.Length; i++)
            needed.Add((ulong)i + 1, all[i]);
        return all[((int)needed.Needed - 1)..];
    }

    void IHost.Persist(Event @event)
    {
        HasWritten = true;
        writing.Enqueue(@event);
    }

    void IHost.Send(NodeId to, Message message) => cascade.Send(to, message);

    void IHost.StartTimer(Timer timer, TimeSpan min, TimeSpan max) { }

    void IHost.StopTimer(Timer timer) { }

    void IHost.Tell(Effect.Told told) { }
}
