using System.Collections.Immutable;
using System.Runtime.Serialization;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Serialization;
using Paxos.Actors.Platforms;

namespace Paxos.Actors.Storage;

/// <summary>A row of the journal's table, in the format of Akka.Persistence.Sql.</summary>
/// <param name="Created">UTC ticks.</param>
/// <param name="Tags">With a semicolon before and after each tag. Empty if there are none.</param>
internal readonly record struct JournalRow(
    string PersistenceId, long SequenceNumber, byte[] Message, string Manifest, int? Identifier, long Created, string Tags, string? Writer);

internal sealed class PendingWrite
{
    public List<JournalRow> Rows { get; } = [];

    public long Bytes { get; set; }

    /// <summary>One element per atomic write, which is null if the write is accepted. The list is null if all are accepted.</summary>
    public IImmutableList<Exception>? Rejections { get; set; }

    /// <summary>Continuations may run inside the journal actor, because they only send messages.</summary>
    public TaskCompletionSource<IImmutableList<Exception>> Done { get; } = new();
}

internal sealed class JournalRows(Serialization serialization, Platform platform)
{
    private const char TagSeparator = ';';

    private readonly string writer = platform.UniqueName();

    /// <summary>If an event cannot be encoded, all later writes are rejected too. Otherwise the actor's records would have a gap.</summary>
    public PendingWrite Encode(IEnumerable<AtomicWrite> messages)
    {
        var write = new PendingWrite();
        var now = platform.Time.GetUtcNow().UtcTicks;
        var (count, written, rejection) = (0, 0, (Exception?)null);
        foreach (var atomic in messages)
        {
            count++;
            if (rejection is not null)
                continue;
            var before = write.Rows.Count;
            try
            {
                foreach (var @event in (IEnumerable<IPersistentRepresentation>)atomic.Payload)
                    write.Rows.Add(Encode(@event, now));
                written++;
            }
            catch (Exception e)
            {
                write.Rows.RemoveRange(before, write.Rows.Count - before);
                rejection = e;
            }
        }
        foreach (var row in write.Rows)
            write.Bytes += row.Message.Length;
        if (rejection is not null)
            write.Rejections = Enumerable.Range(0, count).Select(at => at < written ? null! : rejection).ToImmutableList();
        return write;
    }

    public IPersistentRepresentation Decode(JournalRow row)
    {
        if (row.Identifier is not { } identifier)
            throw new SerializationException($"Record {row.SequenceNumber} of {row.PersistenceId} does not name its serializer.");
        var @event = serialization.Deserialize(row.Message, identifier, row.Manifest)
            ?? throw new SerializationException($"Record {row.SequenceNumber} of {row.PersistenceId} is empty.");
        return new Persistent(
            @event, row.SequenceNumber, row.PersistenceId, row.Manifest, writerGuid: row.Writer, timestamp: row.Created);
    }

    private JournalRow Encode(IPersistentRepresentation @event, long now)
    {
        var (payload, tags) = @event.Payload is Tagged tagged
            ? (tagged.Payload, tagged.Tags.Count > 0 ? $"{TagSeparator}{string.Join(TagSeparator, tagged.Tags)}{TagSeparator}" : "")
            : (@event.Payload, "");
        var serializer = serialization.FindSerializerForType(payload.GetType());
        return new JournalRow(
            @event.PersistenceId,
            @event.SequenceNr,
            // References to actors are written with the address at which other systems reach this one.
            Serialization.WithTransport(serialization.System, (serializer, payload), static it => it.serializer.ToBinary(it.payload)),
            Serialization.ManifestFor(serializer, payload),
            serializer.Identifier,
            @event.Timestamp == 0 ? now : @event.Timestamp,
            tags,
            writer);
    }
}
