using Paxos.Actors.Storage;
using Paxos.Protocol;

namespace Paxos.Actors.Offline;

/// <summary>Explains the files that say that a state has differed, or that keep a state for the operator.</summary>
/// <remarks>Such a file is no damage. A node starts with it, and neither a recovery nor a move of the journal reads it.</remarks>
internal static class KeptStates
{
    private const string Differs = ".differs";
    private const string ResultsDiffer = ".results-differ";

    private const string Resolve =
        "Delete nothing, and follow 'Replicas that differ' in docs/operations/troubleshooting.md. "
        + "The running node removes this file when the difference has ended.";

    /// <summary>Returns a finding for each such file in the data directory of a node that is not running.</summary>
    public static IEnumerable<Finding> In(string directory, string cluster)
    {
        var snapshots = Path.Combine(directory, DataDirectory.Snapshots);
        var inResults = SnapshotFiles.Find(snapshots, ResultsDiffer).Select(file => file.Group).ToHashSet();
        foreach (var (group, slot, path) in Find(Differs))
        {
            // An old data directory does not record the kind of a difference.
            var kind = inResults.Contains(group) ? "results" : "results or another hash";
            var state = new FileInfo(path).Length == 0
                ? ""
                : $" It has the replica's state of slot {slot}, which may be the only right one.{Damage(path, cluster, group, slot)}";
            yield return new(path, $"says that the replica of group {group} has had other {kind} than other replicas.{state}", Resolve);
        }
        foreach (var (group, slot, path) in Find(ResultsDiffer))
            yield return new(path, $"says that the replicas of group {group} had different results by slot {slot}.", Resolve);
        foreach (var (group, slot, path) in Find(".hash-differs"))
            yield return new(path, $"says that the replicas of group {group} had different hashes by slot {slot}.", Resolve);
        foreach (var (group, slot, path) in Find(".aside"))
        {
            yield return new(
                path,
                $"keeps the state of slot {slot} of group {group}, which had differed from other replicas and was replaced. "
                + $"It may have acknowledged commands that the cluster lacks.{Damage(path, cluster, group, slot)}",
                "Check it as in 'A state that was kept aside' in docs/operations/troubleshooting.md, and then move the file away.");
        }
        foreach (var (group, slot, path) in Find(".kept"))
        {
            yield return new(
                path,
                $"keeps the snapshot of slot {slot} of group {group}, because its restore gave another hash than the snapshot records. "
                + $"The restore may have lost data.{Damage(path, cluster, group, slot)}",
                "Follow 'A snapshot that changes the state' in docs/guide/changes.md, and then delete the file.");
        }
        foreach (var folder in Directory.GetDirectories(directory, "replaced-*").Order(StringComparer.Ordinal))
        {
            yield return new(
                folder,
                "keeps the data that this node had before it was replaced and joined again.",
                "Delete the folder when you have checked that the cluster serves all its data. 'paxos recover' can read it.");
        }

        IEnumerable<(GroupId Group, ulong Slot, string Path)> Find(string suffix) =>
            SnapshotFiles.Find(snapshots, suffix).OrderBy(file => file.Path, StringComparer.Ordinal);
    }

    private static string Damage(string path, string cluster, GroupId group, ulong slot) =>
        SnapshotFiles.Mistake(path, cluster, group, slot) is { } mistake
            ? $" But the file cannot be read, so that state needs another copy: {mistake.Message.TrimEnd('.')}."
            : "";

    /// <param name="Meaning">Continues a sentence that begins with the path.</param>
    public sealed record Finding(string Path, string Meaning, string WayOut);
}
