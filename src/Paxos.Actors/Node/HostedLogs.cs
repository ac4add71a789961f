using Akka.Actor;
using Paxos.Actors.Log;
using Paxos.Actors.Roles;
using Paxos.Actors.Settings;
using Paxos.Actors.State;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.Groups;

namespace Paxos.Actors.Node;

/// <summary>Starts and stops the supervisors of the logs, as <see cref="NodeGroups"/> decides. Only the endpoint uses it.</summary>
internal sealed class HostedLogs(NodeContext node, DataDirectory directory, LogGroups logs, IActorContext context)
{
    private readonly Dictionary<GroupId, (int Index, LogGroup Log)> all = logs.All.Index().ToDictionary(each => each.Item2.Group);
    private readonly Dictionary<GroupId, OpenLog> open = [];
    private readonly Dictionary<GroupId, SnapshotFiles> snapshots = [];
    private readonly Dictionary<IActorRef, GroupId> stopping = [];

    public IReadOnlyDictionary<GroupId, OpenLog> Open => open;

    /// <param name="genesis">Its voters share the elections of the groups.</param>
    public OpenLog Start(GroupStart start, Configuration genesis)
    {
        var (index, log) = all[start.Group];
        if (!snapshots.TryGetValue(log.Group, out var files))
            snapshots.Add(log.Group, files = new SnapshotFiles(directory.SnapshotDirectory, node.Settings.Cluster, log.Group, node.Self.Id, node.Time));
        var isPreferred = index % genesis.Voters.Length == genesis.IndexOfVoter(node.Self.Id);
        var shared = new LogContext(new GroupContext(node, log.Group, start.First), start, log, files, isPreferred)
        {
            AssumedSettings = directory.AssumedSettings.For(log.Group, log.Settings),
            HasAssumedSettings = !directory.AssumedSettings.Content.Bytes.IsEmpty,
        };
        // Before the roles start, because a founder must not begin a group without knowing the current members.
        shared.Group.Hear(start.Current);
        var hasAcceptor = node.Settings.Self.Roles.HasFlag(NodeRoles.Acceptor);
        var life = new GroupLife(node.Self.Id, start, hasAcceptor, shared.Protocol, shared.Options.Retry);
        // The same machine would diverge or stop again. A replay that was not checked is repeated, because it may be released later.
        if (log.State.Fault is { } fault && log.Board.UncheckedUntil == 0)
            life.StopServing(fault);
        else
            shared.Record?.Load();
        var client = log.Client.Result;
        var opening = log.Board.PublishOpening(life.State);
        var supervisor = context.ActorOf(LogSupervisor.Props(shared, life, opening, client), $"log-{log.Group}");
        client.Tell(new LogOpened(shared, supervisor));
        return open[log.Group] = new OpenLog(shared, supervisor);
    }

    public void Close(GroupId group)
    {
        var board = all[group].Log.Board;
        board.PublishOpening(board.State.Close());
        if (!open.Remove(group, out var running))
            return;
        stopping.Add(context.Watch(running.Supervisor), group);
        context.Stop(running.Supervisor);
    }

    /// <summary>Returns the group of this supervisor, if it was closed.</summary>
    public GroupId? OnStopped(IActorRef supervisor) => stopping.Remove(supervisor, out var group) ? group : null;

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
}
