using Paxos.Protocol;
using Paxos.Scenarios.Invariants;
using Timer = Paxos.Protocol.Timer;

namespace Paxos.Scenarios.Playback;

/// <summary>Hosts a role in a scenario, with its journal and its timers, and records what the role does.</summary>
internal abstract class RoleHost(Place place, IStage stage) : IHost
{
    private readonly List<Event> journal = [];
    private readonly Queue<Event> writing = [];

    // What the outbox holds back, in order.
    private readonly Queue<Effect> unsaid = [];

    // The earliest time at which each timer may fire.
    private readonly Dictionary<Timer, TimeSpan> timers = [];
    private readonly Effects effects = new();
    private List<Outcome> outcomes = [];
    private Outbox outbox = null!;

    public Place Place { get; } = place;

    public bool IsUp { get; private set; }

    public bool IsSlow { get; set; }

    public virtual bool IsListening => IsUp;

    /// <summary>The number of starts. For the invariants, a proposer that restarts is another proposer.</summary>
    public int Life { get; private set; }

    public int Writing => writing.Count;

    public IReadOnlyCollection<Event> Pending => writing;

    public IReadOnlyList<Event> Journal => journal;

    protected IStage Stage { get; } = stage;

    /// <summary>Changed: the message has changed the state of the role.</summary>
    public (bool Changed, IReadOnlyList<Outcome> Outcomes) Receive(NodeId from, Message message)
    {
        var before = State();
        var done = Act(yields => On(from, message, yields));
        return (!before.AsSpan().SequenceEqual(State()), done);
    }

    public bool IsRunning(Timer timer) => timers.ContainsKey(timer);

    /// <summary>The earliest time at which a running timer may fire.</summary>
    public TimeSpan DueOf(Timer timer) => timers[timer];

    /// <summary>Returns null if the timer does not run.</summary>
    public IReadOnlyList<Outcome>? Fire(Timer timer)
    {
        if (!timers.Remove(timer, out var due))
            return null;
        Stage.PassTo(due);
        return Act(yields => OnTimer(timer, yields));
    }

    public IReadOnlyList<Outcome> Sync(int count)
    {
        for (; count > 0 && writing.Count > 0; count--)
        {
            outcomes.Add(new Outcome.IsDurable(writing.Peek()));
            MakeDurable();
        }
        return TakeOutcomes();
    }

    public Cause.Crashed Crash(int? keep)
    {
        Event[] kept = [.. writing.Take(keep ?? int.MaxValue)];
        foreach (var @event in kept)
            AddToJournal(@event);
        var crashed = new Cause.Crashed(Place, kept, [.. writing.Skip(kept.Length)], [.. unsaid.Where(IsTold)]);
        writing.Clear();
        unsaid.Clear();
        timers.Clear();
        IsUp = false;
        return crashed;
    }

    /// <summary>Before the first start: the role has written these events earlier.</summary>
    public void Begin(IEnumerable<Event> events) => journal.AddRange(events);

    public Cause.Restarted Start()
    {
        outbox = new Outbox();
        Life++;
        Recover(journal);
        IsUp = true;
        return new Cause.Restarted(Place, [.. journal]);
    }

    protected abstract void On(NodeId from, Message message, Effects yields);

    protected abstract void OnTimer(Timer timer, Effects yields);

    protected abstract void Recover(IReadOnlyList<Event> events);

    protected abstract void Write(CanonicalWriter writer);

    protected abstract void OnTold(Effect.Told told);

    /// <summary>True if the course mentions this effect when it is held back or lost in a crash.</summary>
    protected virtual bool IsTold(Effect effect) => true;

    /// <summary>Returns null if the course does not mention the timer.</summary>
    protected virtual Outcome? Started(Timer timer, TimeSpan min, TimeSpan max) => new Outcome.StartsTimer(min, max);

    public void Record(Outcome outcome) => outcomes.Add(outcome);

    public IReadOnlyList<Outcome> Act(Action<Effects> act)
    {
        effects.Clear();
        try
        {
            act(effects);
        }
        catch (InvariantException broken)
        {
            // As in production, the role stops.
            Stage.Break(broken);
            IsUp = false;
            return TakeOutcomes();
        }
        var said = effects.Where(effect => effect is Effect.Send { Overtakes: false } or Effect.Told).ToList();
        said.ForEach(unsaid.Enqueue);
        outbox.Add(effects, this);
        while (!IsSlow && writing.Count > 0)
            MakeDurable();
        var held = Math.Min(said.Count, unsaid.Count);
        outcomes.AddRange(said.TakeLast(held).Where(IsTold).Select(effect => new Outcome.HoldsBack(effect)));
        return TakeOutcomes();
    }

    void IHost.Persist(Event @event)
    {
        Stage.Writing(Place, @event);
        writing.Enqueue(@event);
        Record(new Outcome.Persists(@event, Durable: !IsSlow));
    }

    void IHost.Send(NodeId to, Message message)
    {
        // A message that overtakes the writes was never held back.
        if (unsaid.TryPeek(out var next) && next is Effect.Send send && send.To == to && ReferenceEquals(send.Message, message))
            unsaid.Dequeue();
        Left(message);
        if (Stage.Send(this, to, message) is { } outcome)
            Record(outcome);
    }

    protected virtual void Left(Message message) { }

    void IHost.StartTimer(Timer timer, TimeSpan min, TimeSpan max)
    {
        timers[timer] = Stage.Now + min;
        if (Started(timer, min, max) is { } outcome)
            Record(outcome);
    }

    void IHost.StopTimer(Timer timer) => timers.Remove(timer);

    void IHost.Tell(Effect.Told told)
    {
        unsaid.Dequeue();
        OnTold(told);
    }

    private void MakeDurable()
    {
        AddToJournal(writing.Dequeue());
        outbox.Persisted();
    }

    private void AddToJournal(Event @event)
    {
        journal.Add(@event);
        Stage.Durable(Place, @event);
    }

    private List<Outcome> TakeOutcomes()
    {
        var taken = outcomes;
        outcomes = [];
        return taken;
    }

    protected byte[] State()
    {
        var writer = new CanonicalWriter();
        Write(writer);
        return writer.Written.ToArray();
    }
}
