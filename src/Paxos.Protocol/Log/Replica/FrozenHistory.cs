// Only the type Stream is used. The host decides whether it is a file or memory.
#pragma warning disable RS0030

namespace Paxos.Protocol.Log;

/// <summary>A <see cref="WatchHistory"/> at one moment, and its form in a snapshot. Any thread may read it.</summary>
/// <remarks>A frame may end before each record, and before each member of a set, because a set may be large.</remarks>
internal sealed record FrozenHistory(ulong WholeAfter, Notified[] Items)
{
    private const ulong End = 0;
    private const ulong One = 1;
    private const ulong Set = 2;

    public void Write(Stream snapshot)
    {
        var writer = new CanonicalWriter();
        var index = WholeAfter;
        writer.Number(index);
        foreach (var item in Items)
        {
            writer.Number(item.Set is null ? One : Set);
            writer.Number(item.Index - index);
            index = item.Index;
            if (item.Set is { } set)
                Write(snapshot, writer, set);
            else
                Write(snapshot, writer, item.Topic, item.Notification);
        }
        writer.Number(End);
        SnapshotFrames.Write(snapshot, writer);
    }

    /// <summary>Replaces the content of the history. It is trimmed on the way, because the writer may have had higher limits.</summary>
    /// <param name="through">The index of the snapshot.</param>
    /// <exception cref="FormatException">The bytes are not a history up to that index.</exception>
    public static void Read(Stream snapshot, ulong through, WatchHistory history)
    {
        var reader = new CanonicalReader(SnapshotFrames.Read(snapshot));
        var index = Later(0, reader.Number(), through);
        history.Reset(index, []);
        while (Next(snapshot, ref reader) is not End and var kind)
        {
            index = Later(index, reader.Number(), through);
            history.Add(kind switch
            {
                One => new Notified(index, ReadTopic(ref reader), new Value(reader.Bytes().ToArray())),
                Set => new Notified(index, "", default) { Set = ReadSet(snapshot, ref reader) },
                _ => throw new FormatException($"a record of the history has the kind {kind}"),
            });
            history.Trim();
        }
    }

    // A restored set may need less memory. It keeps its size, so that a restart does not change how far the history reaches.
    private static void Write(Stream snapshot, CanonicalWriter writer, INotificationSet set)
    {
        writer.Number((ulong)set.SizeBytes);
        foreach (var (topic, notification) in set.About())
        {
            writer.Number(One);
            Write(snapshot, writer, topic, notification);
        }
        writer.Number(End);
    }

    // Not UTF-8, because that would change a topic that has half of a surrogate pair, and its watch would miss the notification.
    private static void Write(Stream snapshot, CanonicalWriter writer, string topic, Value notification)
    {
        writer.Number((ulong)topic.Length);
        foreach (var character in topic)
            writer.Number(character);
        writer.Bytes(notification.Bytes.Span);
        if (writer.Written.Length > SnapshotFrames.FrameBytes)
            SnapshotFrames.Write(snapshot, writer);
    }

    private static NotificationList ReadSet(Stream snapshot, ref CanonicalReader reader)
    {
        var sizeBytes = (long)reader.Number();
        if (sizeBytes < 0)
            throw new FormatException("a set of the history has a negative size");
        List<(string, Value)> members = [];
        while (Next(snapshot, ref reader) != End)
            members.Add((ReadTopic(ref reader), new Value(reader.Bytes().ToArray())));
        return new NotificationList(members, sizeBytes);
    }

    private static string ReadTopic(ref CanonicalReader reader)
    {
        var topic = new char[reader.Count()];
        for (var i = 0; i < topic.Length; i++)
            topic[i] = (char)reader.Number();
        return new string(topic);
    }

    private static ulong Next(Stream snapshot, ref CanonicalReader reader)
    {
        if (reader.Remaining == 0)
            reader = new CanonicalReader(SnapshotFrames.Read(snapshot));
        return reader.Number();
    }

    private static ulong Later(ulong index, ulong by, ulong through) =>
        by <= through - index ? index + by : throw new FormatException("the history is newer than its snapshot");
}
