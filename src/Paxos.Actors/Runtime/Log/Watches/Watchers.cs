using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>The watchers of one group. A notification costs nothing for the watchers of other topics.</summary>
internal sealed class Watchers
{
    private readonly Dictionary<string, List<Watcher>> byTopic = new(StringComparer.Ordinal);
    private readonly List<Watcher> ofPrefixes = [];

    public int Count { get; private set; }

    public void Add(Watcher watcher)
    {
        Count++;
        if (watcher.IsPrefix)
            ofPrefixes.Add(watcher);
        else if (byTopic.TryGetValue(watcher.TopicOrPrefix, out var others))
            others.Add(watcher);
        else
            byTopic.Add(watcher.TopicOrPrefix, [watcher]);
    }

    public void Offer(Notified notified)
    {
        Func<Watcher, bool> offer = watcher => watcher.Offer(notified);
        if (notified.Set?.Count > byTopic.Count)
        {
            TellAll(offer);
            return;
        }
        foreach (var (topic, _) in notified.Set?.About() ?? [(notified.Topic, default)])
        {
            if (byTopic.TryGetValue(topic, out var watchers))
                TellOf(topic, watchers, offer);
        }
        Tell(ofPrefixes, offer);
    }

    /// <param name="tell">Returns false if the watcher has fallen behind, which ends it.</param>
    public void TellAll(Func<Watcher, bool> tell)
    {
        // .NET allows removing entries from a dictionary while it is enumerated.
        foreach (var (topic, watchers) in byTopic)
            TellOf(topic, watchers, tell);
        Tell(ofPrefixes, tell);
    }

    public void End() => TellAll(_ => false);

    private void TellOf(string topic, List<Watcher> watchers, Func<Watcher, bool> tell)
    {
        Tell(watchers, tell);
        if (watchers.Count == 0)
            byTopic.Remove(topic);
    }

    private void Tell(List<Watcher> watchers, Func<Watcher, bool> tell) => Count -= watchers.RemoveAll(watcher =>
    {
        if (!watcher.IsClosed && tell(watcher))
            return false;
        watcher.End();
        return true;
    });
}
