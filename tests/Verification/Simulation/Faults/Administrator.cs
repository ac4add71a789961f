using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.Simulation;

/// <summary>
/// Changes the members and destroys disks during a storm. In each configuration that may come into force, a quorum keeps its disks,
/// because no protocol survives a greater loss.
/// </summary>
internal sealed class Administrator(LogSimulation world)
{
    private const int MaxVoters = 5;
    private const int MaxNodes = 9;
    private readonly Random random = world.Random;
    private readonly Autoscaler? autoscaler = world.Options.Heals ? new(world) : null;

    // Requested configurations that may still be chosen, by request id.
    private readonly Dictionary<ulong, Configuration> asked = [];
    private Configuration seen = world.Configuration;

    // The configurations of repeated requests, by request id.
    private readonly Dictionary<ulong, Configuration> repeated = [];

    // The only nodes that may become voters.
    private readonly HashSet<NodeId> wantedVoters = [.. world.Configuration.Voters.Select(voter => voter.Id)];
    private int added;
    private ulong incarnations;

    private Configuration Current => world.Invariants.Newest;

    private Member? Lost => Members(Current).Where(member => IsLost(member)).Select(member => (Member?)member).FirstOrDefault();

    // The members of the newest configuration that run or can be restarted.
    public IEnumerable<SimulatedNode> Living => world.Nodes.Where(node => !node.IsLost && Current.Names(node.Self));

    public bool IsDone => Lost is null && Current.Joining.IsEmpty && HasSettled && autoscaler?.IsDone != false;

    private bool HasSettled => world.Groups.All(group => group.Changes.Settled >= Current.Epoch);

    public void Change()
    {
        if (autoscaler is not null)
        {
            autoscaler.Change();
            return;
        }
        if (Lost is { } lost)
        {
            Replace(lost);
            return;
        }
        var everyone = Members(Current);
        switch (random.Next(6))
        {
            case 0 or 1 when everyone.Count < MaxVoters && (Spare is not null || world.Nodes.Count < MaxNodes):
                var node = Spare ?? Waiting(new NodeId($"n{++added}"));
                wantedVoters.Add(node.Id);
                Ask(node.Id, current => current.Add(node.Self, ""));
                break;
            case 2 when Current.Voters.Length > 1:
                Remove(everyone[random.Next(everyone.Count)].Id);
                break;
            case 3 when Current.Voters.Length > 1 && Current.IndexOfVoter(Leader?.Id ?? default) >= 0:
                Remove(Leader!.Id);
                break;
            case 4 when !Current.Learners.IsEmpty:
                var learner = Current.Learners[random.Next(Current.Learners.Length)].Id;
                wantedVoters.Add(learner);
                Ask(learner, current => current.Promote(learner));
                break;
            default:
                Lose(everyone[random.Next(everyone.Count)]);
                break;
        }
    }

    public void Finish()
    {
        if (autoscaler is not null)
            autoscaler.Finish();
        else if (Lost is { } lost)
            Replace(lost);
    }

    public bool Takes(Refused refused)
    {
        if (repeated.Remove(refused.Id, out var configuration))
        {
            world.Marks.Hit(refused.Why == Refusal.Behind, LogMarks.DoneLater);
            if (refused.Why == Refusal.Settled)
                world.Changes.CheckDone(configuration);
            return true;
        }
        if (!asked.Remove(refused.Id, out var next))
            return false;
        world.Marks.Hit($"reconfiguration refused: {refused.Why}");
        world.Marks.Hit(refused.Lacking.Any(node => next.IndexOfVoter(node) >= 0 && Current.IndexOfVoter(node) >= 0), LogMarks.ChangeWaited);
        return false;
    }

    /// <summary>Repeats the request for a proposed change at the worst moment. The leader must not call it settled before it is committed.</summary>
    public void Proposed(Configuration next) => world.Schedule.In(0, () =>
    {
        if (Leader is not { } leader || Living.FirstOrDefault(node => node.IsUp && !node.IsPaused) is not { } from)
            return;
        var request = new Reconfigure(world.NextId(), next);
        repeated.Add(request.Id, next);
        // If the leader has lost the entry meanwhile, this requests the change again.
        Requested(request);
        world.Send(from, leader.Id, request);
    });

    public void Seen(Configuration next, ulong slot)
    {
        if (next.Epoch <= seen.Epoch)
            return;
        world.Trace($"in force: {next}");
        foreach (var group in world.Groups.Skip(1))
        {
            group.Invariants.Submitted(next);
            world.Marks.Hit(group.Invariants.Newest.Voters.Any(voter => next.Find(voter.Id) is null), LogMarks.RemovedWhileNeeded);
        }
        world.Marks.Hit(LogMarks.Reconfigured);
        world.Marks.Hit(next.Voters.Any(voter => seen.Learners.Contains(voter)), LogMarks.Promoted);
        world.Marks.Hit(Members(next).Any(member => seen.Find(member.Id) is { } known && known != member), LogMarks.Replaced);
        world.Marks.Hit(world.Invariants.ChosenAt(slot) is { } at && next.IndexOfVoter(at.Ballot.Node) < 0, LogMarks.RemovedItself);
        if (autoscaler is not null)
            autoscaler.Check(seen, next);
        else if (next.Voters.FirstOrDefault(voter => !wantedVoters.Contains(voter.Id)) is { Id: var unwanted } && unwanted != default)
            world.Invariants.Break(LogInvariant.Validity, $"{unwanted} votes in {next}, and nobody asked for that");
        seen = next;
    }

    /// <summary>
    /// Restarts a node with an old copy of its disk, if the other nodes must detect the copy: they all run, and have heard of events that
    /// the copy lacks. The other nodes keep the number of these events only in memory.
    /// </summary>
    public void PutBack(SimulatedNode node, DiskCopy copy)
    {
        if (!MayLose(node.Self) || world.Nodes.Exists(other => other != node && !other.IsGone && other.Membership.HeardOf(node.Self) <= copy.Written))
            return;
        world.Trace($"fault: an old copy of the disk of {node.Id} is put back: {copy.Written} events of {node.Disk.Written}");
        world.Marks.Hit(LogMarks.OldCopy);
        node.StartFrom(copy);
    }

    /// <summary>Stops all undetected old copies, because this node has forgotten what would reveal them.</summary>
    public void Forgotten(SimulatedNode node)
    {
        foreach (var copy in world.Nodes.Where(each => each != node && each.IsOldCopy && !each.IsGone).ToList())
            copy.Retire();
    }

    // A node that was never added, although somebody asked for it.
    private SimulatedNode? Spare => world.Nodes.Find(node => !node.IsGone && Current.Find(node.Id) is null && node.Membership.First is null);

    private SimulatedNode? Leader => world.Nodes.Find(node => node.Leads);

    private void Replace(Member lost)
    {
        var fresh = Waiting(lost.Id).Self;
        Ask(lost.Id, current => current.Replace(fresh, ""));
    }

    private void Remove(NodeId node) => Ask(node, current => current.Remove(node));

    // The node may call Next several times, each time with a newer configuration. So Next itself checks that enough disks remain.
    private void Ask(NodeId changed, Func<Configuration, Configuration> change)
    {
        var from = Living.Where(node => node.Members is { IsBusy: false } && !node.IsPaused).ToList();
        if (from.Count > 0)
            from[random.Next(from.Count)].Members!.Change(changed, Next);

        Configuration Next(Configuration current)
        {
            var next = change(current);
            return world.IsCalm || Survives(next, without: null) ? next : throw new ArgumentException("Too many disks would be lost.");
        }
    }

    /// <summary>Somebody has asked for this configuration before the run.</summary>
    public void RequestedEarlier(Configuration next)
    {
        wantedVoters.UnionWith(next.Voters.Select(voter => voter.Id));
        Requested(new Reconfigure(world.NextId(), next));
    }

    public void Requested(Reconfigure request)
    {
        foreach (var overtaken in asked.Where(each => each.Value.Epoch <= Current.Epoch).ToList())
            asked.Remove(overtaken.Key);
        asked.Add(request.Id, request.Next);
        world.Invariants.Submitted(request.Next);
        world.Changes.Asked(request.Next);
        world.Trace($"asked for: {request.Next}");
    }

    /// <summary>
    /// True if a quorum keeps its disks without this member, in every configuration that may come into force. Only one disk may be lost or
    /// damaged at a time.
    /// </summary>
    public bool MayLose(Member member)
    {
        if (world.Find(member.Id) is not { } node || node.Self != member || node.IsLost || Members(Current).Any(IsLost) || world.Nodes.Exists(each => each.HasDamage))
            return false;
        if (!HasSettled || Living.Any(each => each.Logs.Skip(1).Any(log => log.Replica is null || log.InForce.Epoch != Current.Epoch)))
            return false;
        // A node that has never taken part may need this member to begin, and other nodes may still lack decisions.
        if (Living.Any(each => each.Decisions?.HasMoved(Current) != true))
            return false;
        var next = asked.Values.Where(each => each.Epoch > Current.Epoch).Append(Current);
        return next.SelectMany(each => (IEnumerable<Configuration>)[each, .. each.Joining.Select(each.Promote)]).All(each => Survives(each, member));
    }

    public void Lose(Member member)
    {
        if (!MayLose(member))
            return;
        var node = world.Find(member.Id)!;
        world.Trace($"fault: the disk of {member.Id} is lost");
        world.Marks.Hit(LogMarks.DiskLost);
        world.Marks.Hit(Current.Voters.Any(voter => voter != member && !world.Changes.HoldsAll(voter)), LogMarks.DiskLostAhead);
        node.Retire();
        Waiting(member.Id);
    }

    private bool Survives(Configuration configuration, Member? without) =>
        configuration.Voters.Count(voter => voter != without && IsWhole(voter)) >= Needed(configuration);

    // A set of this many voters is a quorum for both phases, and shares a voter with every other quorum.
    private static int Needed(Configuration configuration)
    {
        var (phase1, phase2) = configuration.Rule;
        return Math.Max(Math.Max(phase1, phase2), configuration.Voters.Length - Math.Min(phase1, phase2) + 1);
    }

    private bool IsWhole(Member member) => world.Nodes.Exists(node => node.Self == member && !node.IsLost && !node.HasDamage);

    private bool IsLost(Member member) => !world.Nodes.Exists(node => node.Self == member && !node.IsLost);

    /// <summary>Returns the node with this id. If there is none with its disk, an empty one starts.</summary>
    public SimulatedNode Waiting(NodeId id)
    {
        if (world.Find(id) is { IsLost: false } waiting)
            return waiting;
        world.Find(id)?.Retire();
        // With auto-join, an empty node has the settings of a founder, so it takes orders.
        var joins = world.Options is not { Heals: true, FoundsByOrder: true };
        var node = new SimulatedNode(new Member(id, new Incarnation(++incarnations)), Current, joins, random.Next(2) == 0, world);
        Forgotten(node);
        world.Nodes.Add(node);
        node.Start();
        return node;
    }

    public static List<Member> Members(Configuration configuration) => [.. configuration.Voters, .. configuration.Learners];
}
