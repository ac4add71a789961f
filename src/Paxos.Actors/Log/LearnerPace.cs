using Akka.Actor;
using Paxos.Actors.Limits;
using Paxos.Actors.State;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>
/// Keeps a learner from applying entries faster than its results and notifications are handled. Otherwise, a replay would hold those of
/// the whole log at once.
/// </summary>
/// <param name="effects">The effects of the learner's current step.</param>
internal sealed class LearnerPace(OutputBacklog backlog, Effects effects, IActorRef learner)
{
    // Less is not counted, which saves two messages for an ordinary slot.
    private const int SmallBytes = 16 * 1024;

    // The objects of a result or a notification.
    private const int ItemBytes = 128;

    private readonly SharedBuffer.Part held = backlog.NewPart();
    private int seen;
    private long resultBytes;
    private long notificationBytes;

    public bool MayApply()
    {
        Measure();
        return backlog.HasRoom(resultBytes + notificationBytes);
    }

    /// <summary>Counts the effects that are about to be carried out and cleared.</summary>
    public void OnStepEnded()
    {
        Measure();
        seen = 0;
    }

    /// <summary>Call this after the output was sent. It counts until both receivers have handled it.</summary>
    public void OnSent(IActorRef client, IActorRef watches)
    {
        Track(resultBytes, client);
        Track(notificationBytes, watches);
        (resultBytes, notificationBytes) = (0, 0);
    }

    /// <summary>Sends <see cref="Resume"/> to the learner when it may go on.</summary>
    public void Wait() => backlog.WhenRoom(() => learner.Tell(Resume.Instance, ActorRefs.NoSender));

    /// <summary>Releases all output, because a receiver that stops with the learner never reports it.</summary>
    public void Close()
    {
        held.Close();
        backlog.OnReleased();
    }

    private void Track(long bytes, IActorRef receiver)
    {
        if (bytes <= SmallBytes)
            return;
        held.Add(bytes);
        receiver.Tell(new Handled(() =>
        {
            held.Add(-bytes);
            backlog.OnReleased();
        }));
    }

    private void Measure()
    {
        for (; seen < effects.Count; seen++)
        {
            if (effects[seen] is Completed completed)
                resultBytes += ItemBytes + completed.Result.Value.Bytes.Length;
            else if (effects[seen] is Notified notified)
                notificationBytes += ItemBytes + WatchHistory.SizeOf(notified);
        }
    }

    /// <summary>Follows the output in the receiver's mailbox. The receiver calls <paramref name="Release"/>.</summary>
    public sealed record Handled(Action Release) : INoSerializationVerificationNeeded;

    public sealed record Resume : INoSerializationVerificationNeeded
    {
        public static readonly Resume Instance = new();
    }
}
