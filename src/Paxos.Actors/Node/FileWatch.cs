using Akka.Actor;
using Akka.Event;
using Akka.Persistence;
using Paxos.Actors.Log;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Roles;
using Paxos.Actors.Storage;
using Paxos.Remoting;

namespace Paxos.Actors.Node;

/// <summary>Tells its parent if a file of the running node is deleted or replaced. It also runs the test of the free space.</summary>
internal sealed class FileWatch(NodeContext node, DataDirectory directory) : UntypedActor, IWithTimers
{
    private readonly FreeSpaceTest space = new(node, directory, Context.GetLogger());

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(NodeContext node, DataDirectory directory) =>
        LocalProps.Create(() => new FileWatch(node, directory)).WithDispatcher("paxos.journal-dispatcher");

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(FindLostFiles), new FindLostFiles(), HeldFiles.CheckInterval);

    protected override void OnReceive(object message)
    {
        if (node.Board.State is NodeState.Refused or NodeState.Failed)
            Context.Stop(Self);
        else if (message is FileLost)
            Context.Parent.Tell(message);
        else if (directory.FindLostFile() is { } lost)
            Context.Parent.Tell(new FileLost(lost));
        else if (node.Board.State == NodeState.Running)
            Look();
    }

    private void Look()
    {
        space.Run();
        foreach (var plugin in node.Journal.PluginsWithFiles)
            Persistence.Instance.Apply(Context.System).JournalFor(plugin).Tell(new FindLostFiles());
        // A snapshot needs no stop, because the replica can write it again.
        foreach (var log in node.Board.Logs.All)
        {
            var slot = log.Board.SnapshotSlot;
            var path = slot == 0 ? null : SnapshotFiles.PathOf(directory.SnapshotDirectory, log.Group, slot);
            if (path is not null && HeldFiles.IsGone(path))
                Context.Parent.Tell(new SnapshotDamaged(log.Group, slot, path, Mistake: null));
        }
    }
}
