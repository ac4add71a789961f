using System.Globalization;
using Paxos.Actors.Monitoring;

namespace Paxos.Actors.State;

/// <summary>
/// Adds up the state of all groups on this node, and knows the quota of the cluster. The leader of a group writes the group's share into each
/// entry, so all nodes refuse the same commands. Any thread may use it.
/// </summary>
/// <param name="ownBytes">The size of the state that this node can hold.</param>
internal sealed class StateQuota(long ownBytes)
{
    private const double WarnAt = 0.8;

    // Lower than WarnAt, so that a state near that size does not flood the log.
    private const double QuietAt = 0.7;

    private long usedBytes;

    public long UsedBytes => Volatile.Read(ref usedBytes);

    public LowestOfVoters OfVoters { get; } = new(ownBytes);

    /// <summary>The lowest quota among the voters that this process has heard.</summary>
    public long Bytes => OfVoters.Bytes;

    /// <summary>For the caller of a command that was refused.</summary>
    public string Refusal => string.Create(
        CultureInfo.InvariantCulture,
        $"The command would grow the state beyond the quota, and was not applied. The state has {UsedBytes} of {Bytes} bytes. {WayOut}");

    private static string WayOut => "Give all voters more memory or a higher paxos.quota-bytes, or delete data that you do not need.";

    /// <summary>Returns the size to which a group of this size may grow, 1 or more.</summary>
    public long LimitOf(long groupBytes) => Math.Max(1, Bytes - Math.Max(0, UsedBytes - groupBytes));

    /// <summary>The state of a group has changed its size.</summary>
    public void Add(long changeBytes) => Interlocked.Add(ref usedBytes, changeBytes);

    /// <summary>Returns a notice while the quota is near.</summary>
    public IEnumerable<Notice> Notices()
    {
        var (used, quota) = (UsedBytes, Bytes);
        if (used < quota * QuietAt)
            return [];
        var text = string.Create(
            CultureInfo.InvariantCulture,
            $"The state has {used} bytes, and its quota is {quota}. At the quota, writes that grow it are refused. {WayOut}");
        var notice = new Notice("quota", text);
        return [used >= quota * WarnAt ? notice : notice with { IsInStatus = false, Level = null }];
    }
}
