using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Roles;
using Paxos.Actors.Storage;
using Paxos.Remoting;

namespace Paxos.Actors.Node;

/// <summary>Looks at the journal every second, and publishes its notices. Tells its parent if this node must not use it any more.</summary>
internal sealed class JournalWatch(NodeContext node) : UntypedActor, IWithTimers
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly ILoggingAdapter log = Context.GetLogger();

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(NodeContext node) =>
        LocalProps.Create(() => new JournalWatch(node)).WithDispatcher("paxos.journal-dispatcher");

    protected override void PreStart() => LookLater();

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Look:
                node.Journal.LookAsync().PipeTo(Self);
                break;
            case JournalReport { Fault: { } fault }:
                Context.Parent.Tell(fault);
                break;
            case JournalReport report:
                node.Board.Storage.OnWritesForbidden(node.Journal.WhyNoWrites, log);
                node.Board.Reported.Notices.Replace(NoticeTopic.Journal, report.Notices, log);
                if (node.Journal.Findings.Any(finding => finding is { Question: JournalQuestion.TakesWrites, Answer: JournalAnswer.No }))
                    Context.Parent.Tell(new WriteTestWanted());
                LookLater();
                break;
        }
    }

    private void LookLater() => Timers.StartSingleTimer(nameof(Look), new Look(), Interval);

    private sealed record Look : INoSerializationVerificationNeeded;
}
