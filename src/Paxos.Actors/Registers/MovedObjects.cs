using Paxos.Actors.Json;
using Paxos.Remoting;

namespace Paxos.Actors.Registers;

/// <summary>Finds an object that one write of a run drops, and that another write adds. It would arrive without its unknown data.</summary>
/// <remarks><see cref="JsonMerge"/> applies the same rule within one write.</remarks>
internal sealed class MovedObjects
{
    private readonly List<(string Key, JsonChange Change)> writes = [];
    private readonly List<(string Key, JsonChange? Write, IEnumerable<DroppedObject> Objects)> drops = [];

    /// <param name="replaced">The objects of a stored value that the run deletes or replaces whole, or null. They are found lazily.</param>
    public void Add(string key, List<JsonChange?> changes, IEnumerable<DroppedObject>? replaced)
    {
        if (replaced is not null)
            drops.Add((key, null, replaced));
        foreach (var change in changes)
        {
            if (change is not null)
                writes.Add((key, change));
            if (change is { Dropped.Count: > 0 })
                drops.Add((key, change, change.Dropped));
        }
    }

    /// <exception cref="ArgumentException">An object may have moved, and has stored data that its type lacks.</exception>
    public void Check()
    {
        if (drops is [] || writes is [])
            return;
        var dropped = drops.SelectMany(drop => drop.Objects, (drop, each) => (drop.Key, drop.Write, each.Text, each.Unknown))
            .ToLookup(each => each.Text);
        foreach (var (target, change) in dropped.Count == 0 ? [] : writes)
        {
            foreach (var (source, write, _, unknown) in change.Added().SelectMany(text => dropped[text]))
            {
                // Delete before Set replaces the value of one key on purpose.
                if (write is null ? source == target : ReferenceEquals(write, change))
                    continue;
                var key = UntrustedText.Printable(target, JsonUpdate.MaxCharacters);
                throw JsonUpdate.Refuse(source, unknown, $" in a value that the transaction may have moved to '{key}'", isMove: true);
            }
        }
    }
}
