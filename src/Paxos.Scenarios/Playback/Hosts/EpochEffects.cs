using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Scenarios.Playback;

/// <summary>Connects the <see cref="Epochs"/> of a node to its only acceptor, for the scenarios and the model checker.</summary>
internal static class EpochEffects
{
    /// <summary>Reads and copies each page at once, and yields all other effects in order. A crash ends the enumeration.</summary>
    /// <param name="name">The name of the acceptor's decision.</param>
    public static IEnumerable<Effect> Drain(Effects effects, Epochs epochs, Acceptor acceptor, string name)
    {
        var pending = new Queue<Effect>();
        while (pending.Count > 0 || effects.Count > 0)
        {
            foreach (var effect in effects)
                pending.Enqueue(effect);
            effects.Clear();
            switch (pending.Dequeue())
            {
                case PageWanted page:
                    epochs.OnPage(page, 1, isLast: true, acceptor.Copy(name) is { } held ? new([held]) : default, effects);
                    break;
                case CopiesArrived page:
                    foreach (var item in page.Items)
                        acceptor.Take(item, page.Epoch, effects);
                    // The acceptor has queued its writes, so the writes of the next call become durable after them.
                    epochs.OnTaken(page, effects);
                    break;
                case var other:
                    yield return other;
                    break;
            }
        }
    }
}
