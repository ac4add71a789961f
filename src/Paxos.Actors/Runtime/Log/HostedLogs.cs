using Akka.Actor;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Roles;
using Paxos.Actors.Settings;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>Opens and closes the logs of one node, as its <see cref="GroupRoster"/> allows. Only the endpoint uses it.</summary>
internal sealed class HostedLogs(NodeContext node, DataDirectory directory, LogGroups logs, IActorContext context)
{
    private readonly Dictionary<GroupId, OpenLog> open = [];
    private readonly Dictionary<GroupId, SnapshotFiles> snapshots = [];

    // A group opens again only when its old roles have stopped.
    private readonly Dictionary<IActorRef, GroupId> closing = [];

    public IReadOnlyDictionary<GroupId, OpenLog> Open => open;

    public bool IsClosing => closing.Count > 0;

    /// <summary>The newest configuration that names this node.</summary>
    public Configuration? Current { private get; set; }

    /// <summary>Opens each group with the configuration that the roster gives it. Returns the logs that were opened.</summary>
    /// <param name="heldBack">These groups are closed, whatever the roster says.</param>
    /// <param name="genesis">The configuration that formed the cluster, or that added this node.</param>
    public List<OpenLog> Follow(GroupRoster roster, IReadOnlyCollection<string> heldBack, Configuration genesis)
    {
        if (snapshots.Count == 0)
            SnapshotFiles.Prepare(directory.SnapshotDirectory);
        var opened = new List<OpenLog>();
        foreach (var (index, log) in logs.All.Index())
        {
            var name = log.Group.ToString();
            var first = PaxosSettings.IsRegisterGroup(name) ? genesis : heldBack.Contains(name) ? null : roster.FirstOf(name, node.Self, genesis);
            var isStartKnown = PaxosSettings.IsRegisterGroup(name) || roster.Starts.ContainsKey(name);
            if (first is null || (open.TryGetValue(log.Group, out var running) && running.Log.First.Epoch != first.Epoch))
                Close(log);
            else if (running is not null)
                running.Log.IsStartKnown = isStartKnown;
            else if (!closing.ContainsValue(log.Group))
                opened.Add(Start(log, first, roster.Starts.GetValueOrDefault(name), isStartKnown, isPreferred: index % genesis.Voters.Length == genesis.IndexOfVoter(node.Self.Id)));
        }
        return opened;
    }

    public void OnStopped(IActorRef supervisor) => closing.Remove(supervisor);

    public void StopAll()
    {
        foreach (var log in open.Values)
            context.Stop(log.Supervisor);
        open.Clear();
    }

    // Snapshots that are still being written must not reach the disk after the node has stopped.
    public void CloseFiles()
    {
        foreach (var files in snapshots.Values)
            files.Dispose();
    }

    /// <param name="start">The configuration of the group's first slot. Null: the genesis of the cluster.</param>
    private OpenLog Start(LogGroup log, Configuration first, Configuration? start, bool isStartKnown, bool isPreferred)
    {
        if (!snapshots.TryGetValue(log.Group, out var files))
            snapshots.Add(log.Group, files = new SnapshotFiles(directory.SnapshotDirectory, node.Settings.Cluster, log.Group, node.Self.Id, node.Time));
        var shared = new LogContext(new GroupContext(node, log.Group, first), first, log, files, isPreferred)
        {
            IsStartKnown = isStartKnown,
            FirstEpoch = start?.Epoch ?? Configuration.FirstEpoch,
        };
        // Before the roles start, because a founder must not begin a group without knowing the current members.
        shared.Group.Hear(Current ?? first);
        log.Board.Adopt(new InForce(first, 0));
        log.Board.CatchUp ??= new CatchUp((long)node.Settings.OperationTimeout.TotalMilliseconds, node.Settings.Log.Options.Window);
        var client = log.Client.Result;
        var supervisor = context.ActorOf(LogSupervisor.Props(shared, client), $"log-{log.Group}");
        client.Tell(new LogOpened(shared, supervisor));
        log.Board.Closed = null;
        return open[log.Group] = new OpenLog(shared, supervisor);
    }

    private void Close(LogGroup log)
    {
        log.Board.Closed = $"Group {log.Group} has not begun. It begins when a majority of the voters is up and hosts it. Each other voter "
            + "must have run this version at some time since the members first changed, or must be removed.";
        if (!open.Remove(log.Group, out var running))
            return;
        log.Board.Lead(default, Ballot.None);
        closing.Add(context.Watch(running.Supervisor), log.Group);
        context.Stop(running.Supervisor);
    }
}
