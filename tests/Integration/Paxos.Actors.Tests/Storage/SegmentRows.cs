using System.Text;
using Paxos.Actors.Storage;
using Paxos.Protocol;

namespace Paxos.Actors.Tests.Storage;

/// <summary>Writes and reads texts as the records of a <see cref="SegmentStore"/>.</summary>
internal static class SegmentRows
{
    public static readonly Incarnation Owner = new(7);

    public static void Write(this SegmentStore store, string id, params string[] texts)
    {
        var write = new PendingWrite();
        var number = store.HighestSequenceNumber(id);
        write.Rows.AddRange(texts.Select(text => new JournalRow(id, ++number, Encoding.UTF8.GetBytes(text), "text", 19901, Created: 5, Tags: "", "writer")));
        store.Insert([write]);
    }

    public static void CompactAll(this SegmentStore store, int sliceBytes = 1000)
    {
        for (var before = store.Newest; store.Oldest < before && store.NeedsCompaction;)
            store.Compact(sliceBytes);
    }

    /// <summary>Returns each actor as "ID HIGHEST: NUMBER TEXT, ...".</summary>
    public static string Describe(this IJournalReader journal) => string.Join("; ", journal.PersistenceIds().Select(id =>
        $"{id} {journal.HighestSequenceNumber(id)}: "
        + string.Join(", ", journal.Read(id, 1, long.MaxValue, long.MaxValue).Select(row => $"{row.SequenceNumber} {Encoding.UTF8.GetString(row.Message)}"))));
}
