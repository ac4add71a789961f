using Akka.Event;
using Paxos.Actors.Limits;
using Paxos.Actors.Roles;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Remoting;

namespace Paxos.Actors.Log;

/// <summary>
/// Lets commands wait before a leader while its log is full, and refuses them if the queues of all leaders on this node are full. To the
/// protocol, the wait is a delay of the network.
/// </summary>
internal sealed class SubmitGate(LogContext log, ILoggingAdapter logger)
{
    /// <summary>How often the host calls <see cref="Next"/> while commands wait.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);

    private readonly Queue<(Delivery Delivery, int Bytes, ulong SinceMs)> waiting = new();
    private LogThrottle? throttle;
    private long waitingBytes;
    private long leaderBytes;

    public bool IsEmpty => waiting.Count == 0;

    private NodeContext Node => log.Group.Node;

    // The caller must get the refusal before its own deadline.
    private double PatienceMs =>
        Math.Min(log.Settings.Options.QueueWithin.TotalMilliseconds, Node.Settings.OperationTimeout.TotalMilliseconds) / 2;

    /// <summary>
    /// Returns true if the message may go to the leader at once. Otherwise it waits, or its refusal is among the effects.
    /// </summary>
    public bool Admits(Delivery delivery, Submit submit, Effects effects)
    {
        var bytes = 0;
        foreach (var command in submit.Commands.AsSpan())
            bytes += command.Bytes.Length;
        // Small commands have extra room, because they renew sessions and leases.
        var ofNode = Node.Board.Memory.QueuedBytes.Value / (bytes <= SendQueue.SmallBytes ? 2 : 1);
        if (ofNode >= log.Settings.Limits.QueueBytesOfNode || waitingBytes >= log.Settings.Options.QueueBytes)
        {
            Refuse(delivery, effects);
            return false;
        }
        if (IsEmpty && !log.Memory.IsFull)
            return true;
        waiting.Enqueue((delivery, bytes, Node.Now.MonotonicMs));
        AddWaiting(bytes);
        throttle ??= new LogThrottle(LogThrottle.TenMinutes, logger, () => Node.Platform.Time.GetElapsedTime(0));
        throttle.Warn(
            $"Group {log.Group.Group}: writes wait for a snapshot, because the logs have filled their share of paxos.memory-bytes.");
        return false;
    }

    /// <summary>Returns the oldest message if it may go on, or refuses all if it has waited for too long.</summary>
    /// <param name="isLeader">False: nothing waits, because the role refuses the commands and names the leader.</param>
    public Delivery? Next(bool isLeader, Effects effects)
    {
        if (!waiting.TryPeek(out var oldest))
            return null;
        if (Node.Now.MonotonicMs - oldest.SinceMs > PatienceMs)
        {
            // All of them, because a caller knows that nothing was applied only if every copy of its command is refused.
            while (!IsEmpty)
                Refuse(Dequeue(), effects);
            return null;
        }
        return isLeader && log.Memory.IsFull ? null : Dequeue();
    }

    /// <summary>Notes the size of the leader's own queue.</summary>
    public void OnQueued(long bytes)
    {
        if (bytes != leaderBytes)
            Node.Board.Memory.QueuedBytes.Add(bytes - leaderBytes);
        leaderBytes = bytes;
    }

    /// <summary>The role has stopped. The senders repeat their commands.</summary>
    public void Close()
    {
        OnQueued(0);
        AddWaiting(-waitingBytes);
        waiting.Clear();
    }

    private Delivery Dequeue()
    {
        var (delivery, bytes, _) = waiting.Dequeue();
        AddWaiting(-bytes);
        return delivery;
    }

    private void AddWaiting(long change)
    {
        waitingBytes += change;
        Node.Board.Memory.QueuedBytes.Add(change);
    }

    private void Refuse(Delivery delivery, Effects effects) =>
        effects.SendNow(delivery.From, new Refused(((Submit)delivery.Message).Id, Refusal.Overloaded, Node.Self.Id));
}
