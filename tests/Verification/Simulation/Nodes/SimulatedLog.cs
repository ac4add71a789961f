using Paxos.Protocol;
using Paxos.Protocol.Groups;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;

namespace Paxos.Verification.Simulation;

internal sealed class SimulatedLog
{
    private readonly SimulatedNode node;
    private readonly LogSimulation world;
    private readonly List<Completed> completed = [];
    private readonly SnapshotHost files;
    private readonly bool hasAcceptor;
    private readonly Dictionary<Role, SimulatedRole> roles = [];
    private ILeadingRole? leading;
    private Learner? learner;
    private ulong toldSlot;
    private long toldUs;
    private bool isRestored;
    private bool votes;

    // True from the stop of the replica until the process ends.
    private bool isStopped;

    public SimulatedLog(SimulatedNode node, SimulatedGroup group, bool hasAcceptor, LogSimulation world)
    {
        Group = group;
        this.node = node;
        this.world = world;
        files = new SnapshotHost(node, this, world);
        votes = this.hasAcceptor = hasAcceptor;
        // A role keeps its journal while it does not run.
        foreach (var role in world.Protocol.Roles(votes: true).Union(world.Protocol.Roles(votes: false)))
            roles.Add(role, new SimulatedRole(role, node, world, this));
    }

    public SimulatedGroup Group { get; }

    // Null if the process is down or takes no part.
    public SimulatedClient? Front { get; private set; }

    // Null together with Front.
    public SimulatedGroupLife? Life { get; private set; }

    public SimulatedRole Leading => roles[world.Protocol.Leading];

    public SimulatedRole Storing => roles[world.Protocol.Storing];

    public SimulatedRole Learner => roles[Role.Learner];

    public IEnumerable<SimulatedRole> Roles => world.Protocol.Roles(votes).Select(role => roles[role]);

    public NodeId Leader => leading?.Leader ?? default;

    // Null while the learner is down.
    public CheckedReplica? Replica { get; private set; }

    public SnapshotKeeper? Snapshots { get; private set; }

    /// <summary>True if the newest snapshot is damaged, so that the node lacks entries.</summary>
    public bool HasDamage => files.HasDamage;

    public void Open(GroupStart start)
    {
        var life = new GroupLife(node.Id, start, hasAcceptor, world.Protocol, Options.Retry) { Connectivity = node.Connectivity };
        votes = life.Votes;
        Life = new SimulatedGroupLife(life, node, this, world);
        Front = new SimulatedClient(node, this, world);
        toldSlot = 0;
    }

    /// <summary>Restarts the roles, with those that a voter needs.</summary>
    public void StartVoting()
    {
        foreach (var role in Roles)
            node.Crash(role);
        votes = true;
        foreach (var role in Roles)
            node.Start(role);
    }

    public void Start(SimulatedRole role)
    {
        var configuration = node.Membership.First!;
        if (role == Learner)
        {
            if (isStopped)
                return;
            Replica = new CheckedReplica(node, Group, world);
            learner = world.Protocol.CreateLearner(node.Id, configuration, Replica, world.Options.Log, votes);
            learner.Connectivity = node.Connectivity;
            Snapshots = new SnapshotKeeper(learner, Replica, files, (to, chunk) => world.Send(node, to, chunk, Group));
            role.Start(new OfLog(learner), effects => isRestored = Snapshots.Start(effects) > 0);
            if (isStopped)
                return;
            if (Group.Number == 0)
                node.Decisions!.Move(Replica.Configurations);
            if (Replica.InForce is { } inForce)
                Applied(inForce);
        }
        else
        {
            var fresh = world.Protocol.Create(role.Place.Role, node.Id, configuration, Options);
            if (role == Leading)
                leading = (ILeadingRole)fresh;
            role.Start(new OfLog(fresh), effects =>
            {
                // Reading the clock draws a random number. Only the leading role gets the time, so that seeds still give the same runs.
                fresh.Start(role == Leading ? node.Now : default, effects);
                if (role == Leading)
                    leading!.On(node.Connectivity, node.Now, effects);
            });
            if (role == Leading && isStopped)
                role.Take(node.Id, new Resign());
        }
    }

    /// <summary>The node resigns and goes on voting, as its supervisor would make it. Then an operator starts another release.</summary>
    public void StopServing(ReplicaStoppedException stop)
    {
        world.Trace($"{Learner}: {stop.Message}");
        world.Marks.Hit(stop.Reason == StopReason.UndecodableCommand ? LogMarks.StoppedAtCommand : LogMarks.StoppedAtVersion);
        isStopped = true;
        node.Crash(Learner);
        AfterThisStep(_ => Leading.Take(node.Id, new Resign()));
        var life = node.Life;
        node.At(world.Schedule.NowUs + world.Random.Next(10_000, 500_000), () =>
        {
            if (node.Life != life)
                return;
            node.Crash();
            node.Start();
        });
    }

    public void Restarted(SimulatedRole role)
    {
        if (role == Leading)
            Group.Invariants.Restarted(role.Member);
    }

    public void Crashed(SimulatedRole role)
    {
        if (role == Learner)
        {
            (learner, Replica, Snapshots) = (null, null, null);
            Life?.CatchUp.OnLearnerStopped();
        }
        else if (role == Leading && leading is not null)
        {
            leading = null;
            // Without this role, the node does not know who leads.
            world.Send(role, node.Id, new LeaderIs(default, Life!.State.Ballot));
        }
    }

    public void Crash()
    {
        var front = Front;
        Life?.Crash();
        (Front, Life, isStopped) = (null, null, false);
        front?.Crash();
        completed.Clear();
    }

    public bool DamageSnapshot() => files.Damage();

    /// <summary>Returns an action that restores the current disk.</summary>
    public Action Copy()
    {
        var putBack = files.Copy();
        foreach (var role in roles.Values)
            putBack += role.Journal.Copy();
        return putBack;
    }

    public Configuration InForce =>
        Replica?.InForce?.Configuration is { } configuration && configuration.Epoch > node.Membership.First!.Epoch ? configuration : node.Membership.First!;

    // Only the first group promotes learners.
    private LogOptions Options => world.Options.Log with
    {
        Promotes = Group.Number == 0 && world.Options.Log.Promotes,
        Group = Group.Id,
        PreambleRules = LogRules.Oldest,
        Settings = new ReplicatedSettings(node.Release.Settings),
    };

    /// <summary>The leading role's own members. Null: the role is down, or its host knows the members.</summary>
    public Func<NodeId, Member?>? Find => leading is null || world.Tested.ChecksVotes ? null : leading.Find;

    /// <summary>False if the message is a vote of another incarnation than the member that may vote.</summary>
    public bool Counts(Member sender, Message message) =>
        !world.Tested.ChecksVotes || !world.Protocol.IsVote(message) || leading?.Configuration.Find(sender.Id) == sender;

    // Null if the node has no such role, or the message is for its client.
    public SimulatedRole? ReceiverOf(NodeId from, Message message) => KindOf(from, message) is { } role ? roles.GetValueOrDefault(role) : null;

    private Role? KindOf(NodeId from, Message message) => world.Protocol.ReceiverOf(message, isOwn: from == node.Id, votes);

    public void Deliver(NodeId from, Message message)
    {
        if (Life!.On(from, message))
            return;
        if (KindOf(from, message) is { } role)
            roles.GetValueOrDefault(role)?.Take(from, message);
        else
            Front!.On(from, message);
    }

    public void Hear(Connectivity view)
    {
        learner?.Connectivity = view;
        Life?.Hear(view);
        if (leading is { } told)
            Leading.Act(effects => told.On(view, node.Now, effects));
    }

    public void Told(Effect.Told told)
    {
        switch (told)
        {
            case Completed m:
                completed.Add(m);
                break;
            case Reconfigured m:
                if (Group.Number == 0)
                    world.Administrator.Seen(m.Configuration, m.Slot);
                Applied(new InForce(m.Configuration, m.Slot));
                break;
            case AcceptorWanted:
                AfterThisStep(life => life.BecomeVoter());
                break;
            case Notified m when Group.Leases is not null:
                world.Owners.ForEach(owner => owner.Hear(node, m));
                break;
            default:
                Snapshots!.On(told);
                break;
        }
    }

    private void Applied(InForce applied)
    {
        List<Configuration> inLog = [.. Replica!.Configurations.Where(each => each.Epoch <= applied.Configuration.Epoch)];
        AfterThisStep(life =>
        {
            life.OnApplied(applied);
            node.OnApplied(this, applied.Configuration, inLog);
        });
    }

    private void AfterThisStep(Action<SimulatedGroupLife> act)
    {
        var life = Life!;
        node.At(world.Schedule.NowUs, () =>
        {
            if (Life == life)
                act(life);
        });
    }

    public void Acted(SimulatedRole role)
    {
        if (role != Learner || learner is null || Front is not { } front)
            return;
        if (Snapshots!.HasArrived)
        {
            Learner.Act(effects => isRestored |= Snapshots.Install(effects));
            return;
        }
        Life!.CatchUp.OnApplied(learner.AppliedThrough, Life.NowMs);
        if (completed.Count == 0 && learner.AppliedThrough == toldSlot && !isRestored)
            return;
        var (told, slot, restored) = (completed.ToArray(), learner.AppliedThrough, isRestored);
        completed.Clear();
        (toldSlot, isRestored) = (slot, false);
        toldUs = Math.Max(toldUs, world.Schedule.NowUs + world.Random.Next(20));
        node.At(toldUs, () =>
        {
            if (Front == front)
                front.OnApplied(told, slot, restored);
        });
    }
}
