using System.Text.Json;
using Paxos.Actors.StateMachines;
using Paxos.Actors.Storage;

namespace Paxos.Actors.Offline;

/// <summary>The recorded shapes that describe the logs of a node that is not running.</summary>
/// <param name="Damage">Why the file cannot be read, or null. A node runs without the file, so this does not stop a recovery.</param>
internal sealed record OfflineShapes(IReadOnlyDictionary<string, ShapeRecord> Records, string? Damage = null)
{
    /// <param name="areWhole">False: a log may end before the version of its record came into force.</param>
    public static OfflineShapes Read(string directory, IEnumerable<OfflineLog> logs, bool areWhole)
    {
        var fitting = new Dictionary<string, ShapeRecord>();
        try
        {
            var all = ShapeRecord.Decode(ShapesFile.Read(directory));
            foreach (var log in logs)
            {
                var machine = log.Group.ToString();
                if (all.TryGetValue(machine, out var record) && (areWhole || record.Version <= (log.Snapshot?.State!.Version ?? 0)))
                    fitting[machine] = record;
            }
            return new(fitting);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
        {
            return new(fitting, $"The file {Path.Combine(directory, ShapesFile.Name)} cannot be read: {e.Message}");
        }
    }
}
