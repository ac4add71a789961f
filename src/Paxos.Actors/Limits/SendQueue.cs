namespace Paxos.Actors.Limits;

/// <summary>
/// Counts the bytes that wait in Akka.Remote for one receiver. Akka.Remote's own queue has no limit, and does not report its size. Any
/// thread may use this class.
/// </summary>
/// <remarks>
/// Akka.Remote serializes the messages in order, each one just before it is written. So the serializer reports each message's position,
/// and all earlier messages are then sent or lost. A lost message needs no report of its own.
/// </remarks>
/// <param name="part">Also counts the waiting bytes. Null: the receiver shares no limit with others.</param>
internal sealed class SendQueue(SharedBuffer.Part? part = null)
{
    /// <summary>Votes, receipts and errors are not larger than this.</summary>
    public const int SmallBytes = 4096;

    private readonly Lock gate = new();
    private long added;
    private long sent;

    public long Bytes
    {
        get
        {
            lock (gate)
                return added - sent;
        }
    }

    public Position Add(int bytes)
    {
        lock (gate)
        {
            added += bytes;
            part?.Set(added - sent);
            return new Position(this, added);
        }
    }

    /// <summary>Forgets all waiting messages.</summary>
    public void Clear() => RemoveThrough(long.MaxValue);

    private void RemoveThrough(long end)
    {
        lock (gate)
        {
            sent = Math.Clamp(end, sent, added);
            part?.Set(added - sent);
        }
    }

    /// <summary>The end of a message in its queue. The default value belongs to no queue.</summary>
    internal readonly record struct Position(SendQueue? Queue, long End)
    {
        public void OnSent() => Queue?.RemoveThrough(End);
    }
}
