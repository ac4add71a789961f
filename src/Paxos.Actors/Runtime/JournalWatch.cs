using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Roles;
using Paxos.Actors.Storage;
using Paxos.Remoting;

namespace Paxos.Actors;

/// <summary>
/// Keeps the lock of the journal's PostgreSQL schema, and logs when the database does not answer. Tells its parent if this node must not use
/// the journal any more.
/// </summary>
internal sealed class JournalWatch(NodeContext node, PostgresSchema schema) : UntypedActor, IWithTimers
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly ILoggingAdapter log = Context.GetLogger();
    private bool isDown;
    private bool isCommitOff;

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => CheckLater();

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Check:
                var written = node.Journal.Current;
                // Another thread waits for the database.
                Task.Run(() => Look(written)).PipeTo(Self);
                break;
            case Answer { Problem: var problem }:
                if (problem is not null && !isDown)
                    log.Warning("The journal {0} does not answer ({1}). This node does not vote until it does. Check PostgreSQL.", schema.Name, problem.TrimEnd('.'));
                else if (problem is null && isDown)
                    log.Info("The journal {0} answers again.", schema.Name);
                isDown = problem is not null;
                LogCommitSetting();
                CheckLater();
                break;
            case Damaged:
                Context.Parent.Tell(message);
                break;
        }
    }

    private void LogCommitSetting()
    {
        if (isCommitOff == schema.SynchronousCommit is "off")
            return;
        isCommitOff = !isCommitOff;
        if (isCommitOff)
            log.Warning("The server of the journal {0} has the setting synchronous_commit = off. This node keeps it on for its own writes.", schema.Name);
        else
            log.Info("The server of the journal {0} has the setting synchronous_commit = {1}.", schema.Name, schema.SynchronousCommit);
    }

    private void CheckLater() => Timers.StartSingleTimer(Check.Instance, Check.Instance, Interval);

    private object Look(ulong written)
    {
        try
        {
            schema.Keep(written);
            return new Answer(null);
        }
        catch (PaxosConfigurationException e)
        {
            return new Damaged(e.Message);
        }
        catch (Exception e)
        {
            return new Answer(e.Message);
        }
    }

    private sealed record Check : INoSerializationVerificationNeeded
    {
        public static readonly Check Instance = new();
    }

    /// <param name="Problem">Null: the journal answers.</param>
    private sealed record Answer(string? Problem) : INoSerializationVerificationNeeded;

    public static Props Props(NodeContext node, PostgresSchema schema) => LocalProps.Create(() => new JournalWatch(node, schema));
}
