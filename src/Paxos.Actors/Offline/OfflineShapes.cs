using System.Text.Json;
using Paxos.Actors.StateMachines;
using Paxos.Actors.Storage;

namespace Paxos.Actors.Offline;

/// <summary>The recorded shapes in a stopped node's directory, except those that do not match the node's logs.</summary>
/// <param name="Damage">Why the file cannot be read, or null. A node runs without the file, so this does not stop a recovery.</param>
internal sealed record OfflineShapes(IReadOnlyDictionary<string, ShapeRecord> Records, string? Damage = null)
{
    /// <param name="areWhole">
    /// False if the node has lost data. A machine may then be recovered at an earlier version, so its record is kept only if its snapshot
    /// has reached the recorded version.
    /// </param>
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
