using System.IO.Hashing;
using System.Text;
using Paxos.Protocol;

namespace Paxos.Actors.Log;

/// <summary>The log that a watch follows. It decides whether the revision of a position means anything here.</summary>
/// <param name="Hash">Goes into the positions of the watch.</param>
/// <param name="OfFilter">The hash that a client uses if no member has told it the group of the key or prefix.</param>
/// <param name="Floor">Lower revisions are from before a restore, so their events may have been lost.</param>
internal readonly record struct WatchSource(ulong Hash, ulong OfFilter, ulong Floor)
{
    /// <param name="group">Null: it is unknown, so the positions are valid only for this key or prefix.</param>
    public static WatchSource OfRegisters(string cluster, Lineage lineage, string? group, string keyOrPrefix, bool isPrefix)
    {
        var ofFilter = HashOf(cluster, lineage, $"/{FilterOf(keyOrPrefix, isPrefix):x8}");
        return new(group is null ? ofFilter : HashOf(cluster, lineage, group), ofFilter, lineage.Floor);
    }

    public static WatchSource OfMachine(string cluster, Lineage lineage, string machine)
    {
        var hash = HashOf(cluster, lineage, $"machine {machine}");
        return new(hash, hash, lineage.Floor);
    }

    public static uint FilterOf(string keyOrPrefix, bool isPrefix) =>
        (uint)XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(keyOrPrefix), seed: isPrefix ? 1 : 0);

    /// <param name="hash">The hash in a position. 0: the position is a bare number.</param>
    public bool Has(ulong hash, ulong revision) => revision >= Floor && (hash == 0 || hash == Hash || hash == OfFilter);

    // Stored positions contain the hash, so it must never change.
    private static ulong HashOf(string cluster, Lineage lineage, string group) =>
        Math.Max(1, XxHash3.HashToUInt64(Encoding.UTF8.GetBytes($"{cluster}\n{lineage.Id:x}\n{group}")));
}
