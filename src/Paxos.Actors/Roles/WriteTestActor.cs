using Akka.Actor;
using Akka.Event;
using Akka.Persistence;
using Paxos.Protocol;

namespace Paxos.Actors.Roles;

/// <summary>Asks for a test write, because the journal may be unwritable. The endpoint takes it, also from the event stream.</summary>
internal sealed record WriteTestWanted : INoSerializationVerificationNeeded, IDeadLetterSuppression;

/// <summary>
/// Makes a test write if the journal may be unwritable, so that an idle node also learns whether it can vote. A healthy node writes none.
/// Only the newest test record is kept. It has no content, but a journal that loses it still counts as an older copy.
/// </summary>
internal sealed class WriteTestActor : JournaledActor
{
    private readonly JournalCompaction compaction;

    public WriteTestActor(NodeContext node)
        : base(node, node.WriteTestId) => compaction = new JournalCompaction(this);

    public override Recovery Recovery => Recovery.None;

    protected override bool ReadsBack => false;

    public static Props Props(NodeContext node) => JournaledProps.Create(() => new WriteTestActor(node));

    protected override void Recover(Event @event) => throw new NotSupportedException("Nobody reads a test write.");

    protected override void OnCommand(object message)
    {
        switch (message)
        {
            // The delay limits the writes if a check keeps failing.
            case WriteTestWanted when !Timers.IsTimerActive(new Due()):
                Timers.StartSingleTimer(new Due(), new Due(), Node.Settings.BackoffMax / 2);
                break;
            case Due when !IsWriting:
                compaction.KeepFrom(NextRecord);
                break;
            case DeleteMessagesSuccess or DeleteMessagesFailure:
                compaction.OnDeletionEnded(message);
                break;
        }
    }

    private sealed record Due : INoSerializationVerificationNeeded;
}
