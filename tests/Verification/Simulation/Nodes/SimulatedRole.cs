using Paxos.Protocol;
using Paxos.Scenarios.Invariants;
using Timer = Paxos.Protocol.Timer;

namespace Paxos.Verification.Simulation;

/// <summary>
/// Runs a role with its outbox, timers and journal. After a crash, any number of the oldest pending writes may have reached the disk.
/// </summary>
internal sealed class SimulatedRole : IHost
{
    // The journal handles other requests between deletions.
    private const int DeletedAtOnce = 3;
    private const long DeletionPauseUs = 20_000;

    private readonly SimulatedNode node;
    private readonly SimulatedLog? log;
    private readonly LogSimulation world;
    private readonly SimulatedTimers timers;
    private readonly Queue<Event> writing = [];
    private readonly Effects effects = new();
    private Outbox outbox = new();
    private IRunning? role;
    private long lastWriteUs;
    private bool isDeleting;

    public SimulatedRole(Role role, SimulatedNode node, LogSimulation world, SimulatedLog? log = null)
    {
        this.node = node;
        this.log = log;
        this.world = world;
        Place = new Place(node.Id, role);
        Journal = new Journal(world.Protocol);
        timers = new SimulatedTimers(node, world, Ring);
    }

    public Place Place { get; }

    public SimulatedNode Node => node;

    public SimulatedLog? Log => log;

    // Decisions belong to the first group.
    public SimulatedGroup Group => log?.Group ?? world.Groups[0];

    public Member Member => node.Self;

    public Journal Journal { get; }

    public bool IsUp => role is not null;

    /// <summary>Changes at each start and crash. For the invariants, a proposer that restarts is another proposer.</summary>
    public int Life { get; private set; }

    public void Start(IRunning fresh, Action<Effects> begin)
    {
        Life++;
        role = fresh;
        outbox = new Outbox();
        foreach (var @event in Journal.Events)
            role.Recover(@event);
        if (!node.IsOldCopy)
            log?.Restarted(this);
        world.Trace($"{this} starts with {Journal.Events.Count} events");
        world.Marks.Hit(Journal.Deletable > 0, LogMarks.StartedWhileDeleting);
        DeleteUnneeded();
        Act(begin);
    }

    /// <summary>Adds an event that an earlier release has written. Call it before the role starts.</summary>
    public void Inherit(Event @event)
    {
        world.Trace($"{this} has the old record {@event}");
        Group.Invariants.Writing(Member, @event);
        AddToJournal(@event);
    }

    public void Crash(int mayKeep = int.MaxValue)
    {
        if (role is null)
            return;
        var kept = world.Random.Next(Math.Min(writing.Count, mayKeep) + 1);
        world.Trace($"{this} crashes; of {writing.Count} writes under way {kept} are kept");
        world.Marks.Hit(kept > 0, LogMarks.CrashKept);
        world.Marks.Hit(kept < writing.Count, LogMarks.CrashLost);
        for (; kept > 0; kept--)
            AddToJournal(writing.Dequeue());
        writing.Clear();
        if (world.Options.DisksLie)
            Journal.Forget(world.Random.Next(4));
        timers.StopAll();
        role = null;
        Life++;
    }

    public void Take(NodeId from, Message message)
    {
        if (role is null)
            return;
        world.Trace($"{this} takes {message} from {from}");
        Act(yields => role.On(from, message, node.Now, yields));
    }

    public void Act(Action<Effects> act)
    {
        effects.Clear();
        try
        {
            act(effects);
        }
        catch (Protocol.Log.ReplicaStoppedException stop)
        {
            log!.StopServing(stop);
            return;
        }
        outbox.Add(effects, this);
        log?.Acted(this);
    }

    /// <summary>For a proposer that shares this role's journal.</summary>
    public void CarryOut(Effects yielded, IHost host) => outbox.Add(yielded, host);

    private void Ring(Timer timer)
    {
        world.Trace($"{this}: timer {timer}");
        Act(yields => role!.OnTimer(timer, node.Now, yields));
    }

    public override string ToString() => Group.Number == 0 ? Place.ToString() : $"{Place} of {Group.Id}";

    void IHost.Persist(Event @event) => Write(@event);

    public void Write(Event @event)
    {
        world.Trace($"{this} writes {@event}");
        if (!node.IsOldCopy)
            Group.Invariants.Writing(Member, @event);
        writing.Enqueue(@event);
        lastWriteUs = Math.Max(lastWriteUs, world.Schedule.NowUs + node.Disk.DrawWriteUs());
        var life = Life;
        node.At(lastWriteUs, () =>
        {
            if (Life != life)
                return;
            if (node.Disk.Fails(SimulatedDisk.Event))
            {
                // The actor restarts with the events on the disk. The write that failed may be among them.
                node.Crash(this, mayKeep: 1);
                world.Schedule.In(world.Random.Next(1_000, 200_000), () => node.Start(this));
                return;
            }
            AddToJournal(writing.Dequeue());
            outbox.Persisted();
        });
    }

    void IHost.Send(NodeId to, Message message) => world.Send(this, to, message);

    void IHost.StartTimer(Timer timer, TimeSpan min, TimeSpan max) => timers.Start(timer, min, max);

    void IHost.StopTimer(Timer timer) => timers.Stop(timer);

    void IHost.Tell(Effect.Told told)
    {
        if (log is null)
            node.Decisions!.Told(told);
        else
            log.Told(told);
    }

    private void AddToJournal(Event @event)
    {
        Journal.Add(@event);
        DeleteUnneeded();
        node.Disk.Written++;
        if (!node.IsOldCopy)
            world.Durable(this, @event);
    }

    // A deletion survives a restart of the role, but not a crash of the process.
    private void DeleteUnneeded()
    {
        if (isDeleting || Journal.Deletable == 0)
            return;
        isDeleting = true;
        node.At(world.Schedule.NowUs + DeletionPauseUs, () =>
        {
            isDeleting = false;
            if (!node.IsUp)
                return;
            Journal.Delete(Math.Min(DeletedAtOnce, Journal.Deletable));
            DeleteUnneeded();
        });
    }
}
