using System.Collections.Immutable;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;
using Paxos.Protocol.Registers;
using Paxos.Scenarios.Invariants;
using Timer = Paxos.Protocol.Timer;

namespace Paxos.Scenarios.Playback;

/// <summary>
/// A node of a replicated log in a scenario. Messages between its roles arrive at once, and the course does not show them.
/// </summary>
internal sealed class NodeHost
{
    /// <summary>The number of heartbeat rounds without an answer after which a node is not heard any more.</summary>
    public const int Patience = 1;

    /// <summary>Requests with ids above this number change the members. Requests with lower ids come from the client.</summary>
    public const ulong FirstChange = 1UL << 32;

    private readonly LogScene scene;
    private readonly Queue<Action> local = [];
    private readonly ScenarioSnapshots files;
    private SnapshotKeeper snapshots = null!;
    private readonly List<Outcome> outcomes = [];
    private ScenarioClient client = null!;
    private ScenarioReplica replica = null!;
    private ILeadingRole leading = null!;
    private const ulong DistantMs = 80;

    private Connectivity told = Connectivity.Nobody;
    private readonly Dictionary<Role, IJournaledRole> journaled = [];
    private readonly bool votes;
    private ulong boot;
    private ulong appliedTold;
    private bool wasWaiting;

    public NodeHost(NodeId id, LogScene scene, bool votes)
    {
        Id = id;
        this.scene = scene;
        this.votes = votes;
        files = new ScenarioSnapshots(scene.ChunkBytes, OnSnapshotWritten, OnRestored);
        Roles = [.. scene.Protocol.Roles(votes).Select(role => new LogRoleHost(new Place(id, role), this, scene, () => role == Role.Learner ? CreateLearner() : Create(role)))];
        Learner = Find(Role.Learner)!;
        Leading = Find(scene.Protocol.Leading)!;
    }

    public NodeId Id { get; }

    public ImmutableArray<LogRoleHost> Roles { get; }

    public LogRoleHost Learner { get; }

    public LogRoleHost Leading { get; }

    // Null if the node is down.
    public FailureDetector? FailureDetector { get; private set; }

    public bool IsUp => FailureDetector is not null;

    public bool Hears(NodeId node) => told.Hears(node);

    public Now Now => new((ulong)scene.Now.TotalMilliseconds, 0);

    public bool Leads => Leading.IsUp && leading.Leader == Id;

    public bool WaitsToStand => Leading.IsRunning(Timer.Stand);

    /// <summary>How the node takes part in elections.</summary>
    public string Standing => !Leading.IsUp ? "does not take part"
        : Leads ? "leads"
        : leading.IsStanding ? "wants to lead"
        : leading.Leader == default ? "has no leader"
        : $"follows {leading.Leader}";

    /// <summary>Null: the client of this node waits for no answer.</summary>
    public TimeSpan? ClientDue => client.Due;

    public Ballot Ballot => leading.Ballot;

    public ulong Applied => replica.AppliedSlot;

    public ulong Trimmed { get; private set; }

    public string? LastAnswer => client.LastAnswer;

    private ImmutableDictionary<NodeId, ulong> Distant =>
        field ??= scene.Nodes.Where(node => node != this).ToImmutableDictionary(node => node.Id, _ => DistantMs);

    public bool HasUnanswered => client.HasUnanswered;

    public Configuration Configuration => replica.InForce?.Configuration ?? scene.Configuration;

    public RegisterRow? Find(string key) => replica.Find(key);

    public IEnumerable<RegisterRow> Registers => replica.All;

    /// <summary>Starts these roles, and the rest of the node if it is down.</summary>
    public IReadOnlyList<(Cause.Restarted Cause, IReadOnlyList<Outcome> Outcomes)> Start(IEnumerable<RoleHost> roles)
    {
        if (!IsUp)
        {
            FailureDetector = new FailureDetector(Id, ++boot, Patience, scene.Options.PreambleRules);
            FailureDetector.SetPeers(scene.Nodes.Select(node => node.Id));
            client = new ScenarioClient(this, scene, boot);
            appliedTold = 0;
            told = Connectivity.Nobody;
            wasWaiting = false;
        }
        var back = roles.Select(role => (Role: role, Cause: role.Start())).ToList();
        // The learner starts first, because the other roles send it messages at once.
        var begun = back.OrderBy(each => each.Role != Learner).ThenBy(each => each.Role != Leading).ToDictionary(each => each.Role, each => Settle(Begin(each.Role)));
        return [.. back.Select(each => (each.Role == Learner ? each.Cause with { Snapshot = files.Newest } : each.Cause, begun[each.Role]))];
    }

    private IReadOnlyList<Outcome> Begin(RoleHost role)
    {
        if (role == Learner)
            return role.Act(effects => snapshots.Start(effects));
        if (role == Leading)
            scene.Invariants.Restarted(new Member(Id, default));
        return role.Act(effects =>
        {
            journaled[role.Place.Role].Start(Now, effects);
            if (role == Leading)
                leading.On(told, Now, effects);
        });
    }

    /// <summary>The node has applied its log up to this slot before the scenario began.</summary>
    public void BeginApplied(ulong slot, ulong term) =>
        Settle(Leading.Act(effects => leading.On(Id, new Applied(slot, 0, 0, new Ballot(term, default)), Now, effects)));

    public void Stop() => FailureDetector = null;

    public Role? ReceiverOf(NodeId from, Message message) => scene.Protocol.ReceiverOf(message, isOwn: from == Id, votes);

    /// <summary>Returns null if the role that takes the message is down.</summary>
    public (bool Changed, IReadOnlyList<Outcome> Outcomes)? Take(Packet packet)
    {
        if (!IsUp || (ReceiverOf(packet.From, packet.Message) is { } role && !Find(role)!.IsUp))
            return null;
        var changed = Route(packet.From, packet.Message);
        return (changed, Settle([]));
    }

    public LogRoleHost? Find(Role role) => Roles.FirstOrDefault(host => host.Place.Role == role);

    /// <summary>Returns null if the timer does not run.</summary>
    public IReadOnlyList<Outcome>? Fire(RoleHost role, Timer timer)
    {
        if (role.Fire(timer) is not { } done)
            return null;
        wasWaiting &= timer != Timer.Stand;
        return Settle(done);
    }

    public IReadOnlyList<Outcome> Call(Action<ScenarioClient> call)
    {
        call(client);
        return Settle([]);
    }

    public IReadOnlyList<Outcome>? FireClient() => client.Fire() ? Settle([]) : null;

    public IReadOnlyList<Outcome> Say(Message message)
    {
        Route(Id, message);
        return Settle([]);
    }

    /// <summary>Tells the node its connections after a heartbeat. Changed: the node hears different nodes than before.</summary>
    /// <param name="missed">The node has missed all heartbeats of this one, and the reports of other nodes about it.</param>
    public (bool Changed, IReadOnlyList<Outcome> Outcomes) Hear(NodeId missed = default)
    {
        var view = FailureDetector!.View;
        if (missed != default)
        {
            view = view with
            {
                Heard = view.Heard.Remove(missed).ToImmutableSortedDictionary(
                    heard => heard.Key,
                    heard => heard.Value with { Reports = heard.Value.Reports.Where(reported => reported.Node != missed).ToImmutableArray() }),
            };
        }
        if (scene.Setup.IsDistant)
            view = view with { Distant = Distant };
        if (view == told)
            return (false, []);
        var changed = !view.Heard.Keys.SequenceEqual(told.Heard.Keys);
        told = view;
        return (changed, Leading.IsUp ? Settle(Leading.Act(effects => leading.On(view, Now, effects))) : []);
    }

    /// <summary>Handles everything in the node that follows from these outcomes, and returns all outcomes.</summary>
    public IReadOnlyList<Outcome> Settle(IReadOnlyList<Outcome> done)
    {
        outcomes.AddRange(done);
        while (true)
        {
            if (local.TryDequeue(out var next))
            {
                next();
            }
            else if (appliedTold < Applied)
            {
                // The client already has the results of these slots.
                appliedTold = Applied;
                client.OnApplied(appliedTold);
            }
            else
            {
                break;
            }
        }
        if (WaitsToStand && !wasWaiting)
            outcomes.Add(Leading.StandsAfter!);
        wasWaiting = WaitsToStand;
        Outcome[] taken = [.. outcomes];
        outcomes.Clear();
        return taken;
    }

    public void Enqueue(Message message)
    {
        if (message is Trim trim)
            Trimmed = Math.Max(Trimmed, trim.Through);
        local.Enqueue(() => Route(Id, message));
    }

    public void Record(Outcome? outcome)
    {
        if (outcome is not null)
            outcomes.Add(outcome);
    }

    private bool Route(NodeId from, Message message)
    {
        if (ReceiverOf(from, message) is { } role)
            return Find(role) is { IsUp: true } taker && Pass(taker, from, message);
        if (message is LeaderIs leader)
            Record(new Outcome.Follows(Id, leader.Leader));
        if (message is Refused { Id: > FirstChange } refused)
        {
            var lacking = refused.Lacking.Count == 0 ? "" : $": {string.Join(", ", refused.Lacking)}";
            Record(new Outcome.Answers("the change", $"refused, {refused.Why}{lacking}"));
            return true;
        }
        client.On(from, message);
        return true;
    }

    private bool Pass(RoleHost role, NodeId from, Message message)
    {
        var (changed, done) = role.Receive(from, message);
        outcomes.AddRange(done);
        return changed;
    }

    public void Told(Effect.Told what)
    {
        switch (what)
        {
            case Completed completed:
                local.Enqueue(() => client.OnCompleted(completed));
                break;
            case SnapshotWanted:
                local.Enqueue(() => snapshots.On(what));
                break;
            case ChunkReceived:
                snapshots.On(what);
                if (snapshots.HasArrived)
                    local.Enqueue(() => outcomes.AddRange(Learner.Act(effects => snapshots.Install(effects))));
                break;
            default:
                snapshots.On(what);
                break;
        }
    }

    private IJournaledRole Create(Role role)
    {
        var fresh = scene.Protocol.Create(role, Id, scene.Configuration, scene.Options);
        if (role == scene.Protocol.Leading)
            leading = (ILeadingRole)fresh;
        return journaled[role] = fresh;
    }

    private Learner CreateLearner()
    {
        replica = new ScenarioReplica((slot, entry, before) =>
        {
            scene.Invariants.Applying(Id, slot, entry, before.AppliedSlot, before.Digest);
            Learner.Record(new Outcome.Applies(slot, entry));
        });
        var learner = scene.Protocol.CreateLearner(Id, scene.Configuration, replica, scene.Options, votes);
        snapshots = new SnapshotKeeper(learner, replica, files, (to, chunk) => Learner.Record(scene.Send(Id, to, chunk)!));
        return learner;
    }

    private void OnSnapshotWritten(ulong slot, long bytes)
    {
        Record(new Outcome.KeepsSnapshot(slot));
        outcomes.AddRange(Learner.Act(effects => snapshots.OnWritten(slot, bytes, effects)));
    }

    private void OnRestored(ulong slot)
    {
        scene.Invariants.CheckState(Id, slot, replica.Digest);
        Record(new Outcome.Restores(slot));
        client.OnSkipped(slot);
    }
}
