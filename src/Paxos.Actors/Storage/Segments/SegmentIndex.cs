using System.Runtime.InteropServices;

namespace Paxos.Actors.Storage;

/// <summary>The place of a record in the segments.</summary>
internal readonly record struct RecordPlace(long Number, long Segment, int At, int Length, ulong Checksum);

/// <summary>Knows where the records are that are not deleted, and how many bytes they have in each segment.</summary>
internal sealed class SegmentIndex
{
    private static readonly Comparer<RecordPlace> ByNumber = Comparer<RecordPlace>.Create((left, right) => left.Number.CompareTo(right.Number));

    private readonly Dictionary<string, Actor> actors = new(StringComparer.Ordinal);
    private readonly Dictionary<long, long> liveBySegment = [];

    public long LiveBytes { get; private set; }

    public IEnumerable<string> PersistenceIds => actors.Keys;

    public long LiveBytesIn(long segment) => liveBySegment.GetValueOrDefault(segment);

    public long Highest(string persistenceId) =>
        actors.TryGetValue(persistenceId, out var actor) ? actor.Places is [.., var last] ? last.Number : actor.DeletedThrough : 0;

    public long DeletedThrough(string persistenceId) => actors.GetValueOrDefault(persistenceId)?.DeletedThrough ?? 0;

    /// <summary>Returns the actor's records from a number on. The index must not change meanwhile.</summary>
    public IEnumerable<RecordPlace> From(string persistenceId, long number) =>
        actors.TryGetValue(persistenceId, out var actor) ? actor.Places.Skip(actor.IndexOf(number)) : [];

    /// <summary>Returns the records that must move before a segment is deleted.</summary>
    public IEnumerable<(string PersistenceId, RecordPlace Place)> RecordsIn(long segment) =>
        actors.SelectMany(actor => actor.Value.Places.Where(place => place.Segment == segment).Select(place => (actor.Key, place)));

    /// <summary>Returns the deletions that must move before a segment is deleted, because they keep the numbers of their records taken.</summary>
    public IEnumerable<(string PersistenceId, long Through)> DeletionsIn(long segment) =>
        actors.Where(actor => actor.Value.DeletionSegment == segment).Select(actor => (actor.Key, actor.Value.DeletedThrough));

    /// <summary>Applies an entry that is durable. A record that is already known has moved.</summary>
    /// <param name="frameAt">The offset to which the entry's own offset is relative.</param>
    public void Apply(FrameEntry entry, long segment, int frameAt)
    {
        var actor = ActorOf(entry.PersistenceId);
        var places = actor.Places;
        if (entry.IsDeletion)
        {
            actor.OnDeletion(entry.Number, segment);
            var count = actor.IndexOf(entry.Number + 1);
            foreach (var deleted in CollectionsMarshal.AsSpan(places)[..count])
                Count(deleted, -1);
            places.RemoveRange(0, count);
            return;
        }
        var place = new RecordPlace(entry.Number, segment, frameAt + entry.At, entry.Length, entry.Checksum);
        Count(place, 1);
        if (places is not [.., var last] || last.Number < place.Number)
        {
            places.Add(place);
            return;
        }
        var index = actor.IndexOf(place.Number);
        Count(places[index], -1);
        places[index] = place;
    }

    /// <summary>Adds an entry of the files, in their order. <see cref="EndLoading"/> must follow.</summary>
    public void Load(FrameEntry entry, long segment)
    {
        var actor = ActorOf(entry.PersistenceId);
        if (entry.IsDeletion)
            actor.OnDeletion(entry.Number, segment);
        else
            actor.Places.Add(new RecordPlace(entry.Number, segment, entry.At, entry.Length, entry.Checksum));
    }

    /// <summary>Keeps the newest copy of each record, in the order of the numbers. A record that has moved lies behind later ones.</summary>
    public void EndLoading(long oldestSegment)
    {
        foreach (var actor in actors.Values)
        {
            var live = actor.Places.Where(place => place.Number > actor.DeletedThrough && place.Segment >= oldestSegment);
            actor.Places = [.. live.Reverse().DistinctBy(place => place.Number).Order(ByNumber)];
            actor.Places.ForEach(place => Count(place, 1));
        }
    }

    private Actor ActorOf(string persistenceId) => CollectionsMarshal.GetValueRefOrAddDefault(actors, persistenceId, out _) ??= new Actor();

    private void Count(RecordPlace place, int sign)
    {
        LiveBytes += sign * place.Length;
        if ((CollectionsMarshal.GetValueRefOrAddDefault(liveBySegment, place.Segment, out _) += sign * place.Length) == 0)
            liveBySegment.Remove(place.Segment);
    }

    private sealed class Actor
    {
        public List<RecordPlace> Places { get; set; } = [];

        public long DeletedThrough { get; private set; }

        /// <summary>The segment with the last deletion, or 0.</summary>
        public long DeletionSegment { get; private set; }

        public void OnDeletion(long through, long segment) => (DeletedThrough, DeletionSegment) = (through, segment);

        /// <summary>Returns the index of the first record with this number or a higher one.</summary>
        public int IndexOf(long number) =>
            Places.BinarySearch(new RecordPlace(number, 0, 0, 0, 0), ByNumber) is var found && found < 0 ? ~found : found;
    }
}
