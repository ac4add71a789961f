using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Members;
using Paxos.Actors.Platforms;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Actors.Storage;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.Remoting;

namespace Paxos.Actors.SingleDecree;

/// <summary>Runs the <see cref="OldFormat"/>. It loads instances when they are needed, and restarts those that fail.</summary>
internal sealed class OldFormatSupervisor(GroupContext group, KnownValues known) : UntypedActor, IWithTimers
{
    // The maximum number of messages that wait for a role to restart. Further ones are dropped, and the senders repeat them.
    private const int MaxHeld = 64;

    private readonly ILoggingAdapter log = Context.GetLogger();
    private readonly Dictionary<(string Role, string Name), CachedRole> entries = [];
    private readonly Dictionary<IActorRef, CachedRole> children = [];
    private readonly HashSet<IActorRef> collectors = [];
    private readonly InstanceCache cache = new(group.Node.Settings);
    private readonly SealBarrier seal = new();

    // The pages that are being read or taken over. A repeated request starts no second actor.
    private readonly HashSet<Effect.Told> pages = [];
    private IActorRef? nameIndex;
    private ulong started;

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        Timers.StartPeriodicTimer(Sweep.Instance, Sweep.Instance, group.Node.Settings.IdleAfter / 4);
        Context.ActorOf(StoreSwitchActor.Props(group.Node), "switch");
        Load((RoleNames.Import, ""));
        Load((RoleNames.Names, ""));
    }

    // The state of a failed role may be ahead of its journal, so a new actor reads the journal.
    protected override SupervisorStrategy SupervisorStrategy() =>
        new OneForOneStrategy(exception =>
        {
            log.Error(exception, "A role failed and starts again from its journal.");
            return Directive.Stop;
        });

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Delivery delivery:
                OnDelivery(delivery);
                break;
            case ForInstance { Name: var name } passed:
                ToRole((passed.Role, name), passed.Message);
                // The acceptor records the decision, so the learner only answers the calls that wait here.
                if (passed is { Role: RoleNames.Acceptor, Message: Delivery { Message: Chosen } })
                    ToRoleIfLoaded((RoleNames.Learner, name), passed.Message);
                break;
            case InstanceSize size when children.TryGetValue(Sender, out var instance):
                OnSize(instance, size.Bytes);
                break;
            case VotesIn votes:
                OnVotesIn(votes.Epoch);
                break;
            case Relayed { Told: PageWanted page } when pages.Add(page):
                seal.Hold(page);
                ReportIfBarrierIsOpen();
                break;
            case PageFailed failed:
                pages.Remove(failed.Page);
                break;
            case PageRead read:
                pages.Remove(read.Page);
                Context.Parent.Tell(new Relayed(new InstancesRead(read.Page, read.Next, read.IsLast, new([.. read.Items]), 0)));
                break;
            case Relayed { Told: CopiesArrived page } when pages.Add(page):
                Context.ActorOf(PageTaker.Props(group.Node.Settings, Self, page));
                break;
            case PageTaken taken:
                pages.Remove(taken.Page);
                Context.Parent.Tell(new Relayed(new RowsTaken(taken.Page)));
                break;
            case FinishImport:
                seal.IsFinishWanted = true;
                ReportIfBarrierIsOpen();
                break;
            case NameInstance or ReadNames:
                ToRole((RoleNames.Names, ""), message);
                break;
            case ReadInstance { MustLoad: false } read when !entries.ContainsKey((RoleNames.Acceptor, read.Name)):
                Sender.Tell(new NotLoaded(read.Name));
                break;
            case ReadInstance read:
                ToRole((RoleNames.Acceptor, read.Name), read);
                break;
            case TakeCopy take:
                ToRole((RoleNames.Acceptor, take.Copy.Name), take);
                break;
            case ConfigurationInForce next:
                OnConfiguration(next);
                break;
            case CollectNames collect:
                collectors.Add(Context.Watch(Context.ActorOf(NamesCollector.Props(group, Context.Parent, collect))));
                break;
            case Terminated terminated when terminated.ActorRef.Equals(nameIndex):
                nameIndex = null;
                break;
            case Terminated terminated when collectors.Remove(terminated.ActorRef):
                break;
            case Terminated terminated when children.Remove(terminated.ActorRef, out var entry):
                OnStopped(entry);
                break;
            case Revive revive when revive.Entry.State == ChildState.Down:
                Start(revive.Entry);
                ReportIfBarrierIsOpen();
                break;
            case Sweep:
                UnloadIdle();
                break;
            case Fatal or TakeInstances or OldFormatProgress or ChangeCall:
                Context.Parent.Forward(message);
                break;
        }
    }

    private void OnDelivery(Delivery delivery)
    {
        switch (delivery.Message)
        {
            case Copies:
                foreach (var collector in collectors)
                    collector.Tell(delivery);
                break;
            case ListNames:
                (nameIndex ??= Context.Watch(Context.ActorOf(NameIndex.Props(group)))).Tell(delivery);
                break;
            case NamesListed:
                Context.Parent.Tell(delivery);
                break;
        }
    }

    private void OnConfiguration(ConfigurationInForce next)
    {
        foreach (var entry in entries.Values.Where(entry => entry.State == ChildState.Up && entry.Key.Role == RoleNames.Learner))
            entry.Child.Tell(next);
    }

    // All running acceptors must stop before the node tells others about the seal.
    private void OnVotesIn(uint epoch)
    {
        seal.VotingEpoch = epoch;
        if (epoch != 0)
            return;
        var running = entries.Values.Where(entry => entry.Key.Role == RoleNames.Acceptor && entry.State != ChildState.Down).ToArray();
        foreach (var entry in running)
        {
            seal.AwaitStopOf(entry);
            if (entry.State == ChildState.Up)
                Unload(entry);
        }
    }

    private void ReportIfBarrierIsOpen()
    {
        if (!seal.IsOpen)
            return;
        foreach (var page in seal.TakeHeldPages())
            Context.ActorOf(PageReader.Props(group, Self, page));
        if (seal.IsFinishWanted)
            ToRole((RoleNames.Import, ""), FinishImport.Instance);
    }

    private void Load((string Role, string Name) key)
    {
        var entry = new CachedRole(key, group.Node.Settings);
        entries.Add(key, entry);
        Start(entry);
    }

    private void ToRoleIfLoaded((string Role, string Name) key, object message)
    {
        if (entries.TryGetValue(key, out var entry))
            Tell(entry, message);
    }

    private void ToRole((string Role, string Name) key, object message)
    {
        if (!entries.TryGetValue(key, out var entry))
        {
            entries.Add(key, entry = new CachedRole(key, group.Node.Settings));
            Start(entry);
            if (cache.OverCountLimit is { } oldest)
                Unload(oldest);
        }
        Tell(entry, message);
    }

    private void Tell(CachedRole entry, object message)
    {
        cache.Touch(entry, Now);
        if (entry.State == ChildState.Up)
            entry.Child.Tell(seal.Admit(message), Sender);
        else if (entry.Held.Count < MaxHeld)
            entry.Held.Enqueue((message, Sender));
    }

    private void Start(CachedRole entry)
    {
        var props = entry.Key.Role switch
        {
            RoleNames.Acceptor => NameAcceptorActor.Props(group, entry.Key.Name),
            RoleNames.Learner => NameLearnerActor.Props(group, entry.Key.Name),
            RoleNames.Names => NamesActor.Props(group),
            _ => ImportActor.Props(group, known),
        };
        entry.Child = Context.Watch(Context.ActorOf(props, $"{entry.Key.Role}-{++started}"));
        entry.State = ChildState.Up;
        children.Add(entry.Child, entry);
        if (entry.Key.Role is RoleNames.Acceptor or RoleNames.Learner)
            cache.Add(entry);
        while (entry.Held.TryDequeue(out var held))
            entry.Child.Tell(seal.Admit(held.Message), held.Sender);
    }

    private void OnStopped(CachedRole entry)
    {
        if (seal.OnStopped(entry))
            ReportIfBarrierIsOpen();
        if (entry.State == ChildState.Unloading)
        {
            if (entry.Held.Count > 0)
                Start(entry);
            else
                Forget(entry);
            return;
        }
        var delay = entry.Restarts.Next(Now);
        log.Warning("The {0} of {1} stopped; it starts again in {2:F1} s.", entry.Key.Role, entry.Key.Name is "" ? "this node" : entry.Key.Name, delay.TotalSeconds);
        entry.State = ChildState.Down;
        Timers.StartSingleTimer(entry, new Revive(entry), delay);
    }

    private void OnSize(CachedRole entry, int bytes)
    {
        // The instance is already stopping.
        if (!InstanceCache.Contains(entry))
            return;
        cache.Resize(entry, bytes);
        while (cache.OverByteLimit is { } oldest)
            Unload(oldest);
    }

    private void UnloadIdle()
    {
        while (cache.IdleAt(Now) is { } oldest)
            Unload(oldest);
    }

    private void Unload(CachedRole entry)
    {
        cache.Remove(entry);
        if (entry.State == ChildState.Down)
        {
            Forget(entry);
            return;
        }
        entry.State = ChildState.Unloading;
        entry.Child.Tell(Roles.LetGo.Instance);
    }

    private void Forget(CachedRole entry)
    {
        Timers.Cancel(entry);
        entries.Remove(entry.Key);
    }

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    private sealed record Revive(CachedRole Entry) : INoSerializationVerificationNeeded;

    public static Props Props(GroupContext group, KnownValues known) =>
        LocalProps.Create(() => new OldFormatSupervisor(group, known));
}
