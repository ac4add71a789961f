namespace Paxos.Protocol.Log;

/// <summary>Takes the result and the notifications of one call of the state machine, and records the notifications.</summary>
internal sealed class MachineOutput(RunningDigest digest, WatchHistory history) : IOutput
{
    private ulong index;
    private Effects? effects;
    private Value result;

    public void Begin(ulong atIndex, Effects tellTo)
    {
        (index, effects, result) = (atIndex, tellTo, default);
        digest.Mix(atIndex);
    }

    public Result End() => new(ResultKind.Done, result);

    public void Result(Value value) => result = value;

    public void Notify(string topic, Value notification)
    {
        digest.Mix(topic);
        digest.Mix(notification.Bytes.Span);
        NotifyOutsideDigest(topic, notification);
    }

    public void NotifyOutsideDigest(string topic, Value notification) => Tell(new Notified(index, topic, notification));

    public void Notify(INotificationSet set)
    {
        if (set.Count == 0)
            return;
        digest.Mix((ulong)set.SizeBytes);
        foreach (var (topic, notification) in set.About().Take(INotificationSet.MaxEager))
        {
            digest.Mix(topic);
            digest.Mix(notification.Bytes.Span);
        }
        Tell(new Notified(index, "", default) { Set = set });
    }

    private void Tell(Notified notified)
    {
        effects?.Tell(notified);
        history.Add(notified);
        history.Trim();
    }
}
