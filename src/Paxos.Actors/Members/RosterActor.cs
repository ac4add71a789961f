using System.Collections.Immutable;
using Akka.Actor;
using Paxos.Actors.Log;
using Paxos.Actors.Roles;
using Paxos.Actors.Settings;
using Paxos.Actors.State;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.Groups;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;

namespace Paxos.Actors.Members;

/// <summary>This node's durable copy of the roster.</summary>
/// <param name="HeldBack">Groups that must be closed for now. If there are any, the endpoint answers <see cref="GroupsClosed"/>.</param>
internal sealed record RosterIs(GroupRoster Roster, IReadOnlyCollection<string> HeldBack) : INoSerializationVerificationNeeded;

/// <summary>No role of the groups that are held back is running.</summary>
internal sealed record GroupsClosed : INoSerializationVerificationNeeded;

/// <summary>The members have changed at least once, so a group that begins now may need other members than the genesis.</summary>
internal sealed record RosterNeeded(OpenLog Membership) : INoSerializationVerificationNeeded;

/// <summary>
/// Reports the groups of this node to the <see cref="GroupRoster"/> in the log, and copies their starts into the journal. A report is durable
/// here before it is sent, because it promises that this node begins no other group on its own.
/// </summary>
internal sealed class RosterActor(NodeContext node, DataDirectory directory, LogGroups logs) : JournaledActor(node, node.PersistenceId("_", RoleNames.Roster))
{
    private readonly ImmutableArray<string> hosted =
        [.. logs.All.Select(log => log.Group.ToString()).Where(IsMachine).Order(StringComparer.Ordinal)];

    // The probes that have not answered, and the groups in which an entry was found.
    private readonly Dictionary<IActorRef, string> probes = [];
    private readonly SortedSet<string> begun = new(StringComparer.Ordinal);
    private List<string> unknown = [];
    private GroupRoster kept = GroupRoster.Empty;
    private OpenLog? membership;
    private TimeSpan pause;

    // A write or the making of a report is in progress.
    private bool isBusy;

    protected override void Recover(Event @event) => kept = ((RosterKept)@event).Roster;

    protected override void Recovered() => Context.Parent.Tell(new RosterIs(kept, []));

    protected override void Written(Event @event)
    {
        Recover(@event);
        Recovered();
        (isBusy, pause) = (false, TimeSpan.Zero);
        Ask();
    }

    protected override void OnCommand(object message)
    {
        switch (message)
        {
            case RosterNeeded needed when membership is null:
                membership = needed.Membership;
                Ask();
                break;
            case AskAgain:
                Ask();
                break;
            case GroupRosterInLog answer when !isBusy:
                OnRoster(answer.Roster);
                break;
            case GroupsClosed when isBusy && probes.Count == 0 && unknown.Count > 0:
                StartProbes();
                break;
            case LogProbed probed when probes.Remove(Sender, out var group):
                if (probed.HasEntries)
                    begun.Add(group);
                if (probes.Count == 0)
                    WriteReport();
                break;
            // The journal could not be read. This actor starts again.
            case Terminated ended when probes.ContainsKey(ended.ActorRef):
                Context.Stop(Self);
                break;
            case Fatal:
                Context.Parent.Tell(message);
                break;
        }
    }

    protected override SupervisorStrategy SupervisorStrategy() => Akka.Actor.SupervisorStrategy.StoppingStrategy;

    private void Ask()
    {
        var retry = Node.Settings.Log.Options.Retry;
        pause = pause == TimeSpan.Zero ? retry.Base / 2 : retry.After(pause);
        Timers.StartSingleTimer(AskAgain.Instance, AskAgain.Instance, pause);
        membership!.Supervisor.Tell(new LocalQuery(new RosterQuestion(Self), Slot: 0));
    }

    // The roster may be old, but no start in it ever changes.
    private void OnRoster(GroupRoster inLog)
    {
        var starts = inLog.Starts.Where(start => hosted.Contains(start.Key) && !kept.Starts.ContainsKey(start.Key)).ToList();
        if (starts.Count > 0)
        {
            isBusy = true;
            Write(new RosterKept(kept.With(starts)));
        }
        else if (kept.ReportOf(Node.Self) is not { } report || !report.Hosted.SequenceEqual(hosted))
        {
            BeginReport(inLog);
        }
        else if (inLog.ReportOf(Node.Self) != report)
        {
            Submit(report);
        }
        else if (hosted.All(kept.Starts.ContainsKey))
        {
            Timers.Cancel(AskAgain.Instance);
        }
    }

    // A group without entries is closed before its journal is read, so that it cannot get any afterwards.
    private void BeginReport(GroupRoster inLog)
    {
        isBusy = true;
        begun.UnionWith(kept.ReportOf(Node.Self)?.Begun ?? default);
        begun.UnionWith(logs.All.Where(log => log.Board.HasEntries).Select(log => log.Group.ToString()).Intersect(hosted));
        begun.UnionWith(SnapshotFiles.Find(directory.SnapshotDirectory).Select(found => found.Group.ToString()).Where(IsMachine));
        var all = hosted.Union(directory.KnownGroups()).Where(IsMachine);
        unknown = [.. all.Except(begun).Except(inLog.Starts.Keys).Except(kept.Starts.Keys)];
        if (unknown.Count > 0)
            Context.Parent.Tell(new RosterIs(kept, unknown));
        else
            WriteReport();
    }

    private void StartProbes()
    {
        foreach (var group in unknown)
        {
            foreach (var props in LogProbe.PropsOfAllProtocols(Node, group))
                probes.Add(Context.Watch(Context.ActorOf(props)), group);
        }
        unknown = [];
    }

    private void WriteReport() => Write(new RosterKept(kept.With(new GroupReport(Node.Self, hosted, begun.ToImmutableArray()))));

    // The log's roster shows whether the report has arrived, so a refusal is not awaited.
    private void Submit(GroupReport report)
    {
        var submit = new Submit(RequestIds.Unawaited, ImmutableArray.Create(new Command.Report(report).Encode()));
        var leader = membership!.Log.Board.State.Leader;
        if (leader == Node.Self.Id)
            membership.Supervisor.Tell(new Delivery(leader, "", submit));
        else if (leader != default)
            membership.Log.Group.Send(leader, "", submit);
    }

    private sealed class RosterQuestion(IActorRef asker) : Question
    {
        public override void Ask(Replica replica)
        {
            if (replica is { KeepsRoster: true, InForce: not null })
                asker.Tell(new GroupRosterInLog(replica.Roster));
        }

        // The timer asks again.
        public override void Fail(Exception reason) { }
    }

    private sealed record GroupRosterInLog(GroupRoster Roster) : INoSerializationVerificationNeeded;

    private sealed record AskAgain : INoSerializationVerificationNeeded
    {
        public static readonly AskAgain Instance = new();
    }

    private static bool IsMachine(string group) => !PaxosSettings.IsRegisterGroup(group);

    public static Props Props(NodeContext node, DataDirectory directory, LogGroups logs) =>
        JournaledProps.Create(() => new RosterActor(node, directory, logs));
}
