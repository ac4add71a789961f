using Paxos.Protocol;

namespace Paxos.Actors;

/// <summary>How a restored or recovered cluster keeps clear of the clients of the old one.</summary>
public sealed record RestoreOptions
{
    /// <summary>The highest <see cref="Floor"/>.</summary>
    public const ulong MaxFloor = Succession.MaxFloor;

    /// <summary>
    /// No lock, lease or ephemeral znode is granted for this time after the new cluster has started, 0 to 1 day. Use at least the longest
    /// timeout of a lock or a session. The default is ZooKeeper's longest session timeout.
    /// </summary>
    public TimeSpan Grace { get; init; } = TimeSpan.FromSeconds(40);

    /// <summary>
    /// Versions and fencing tokens of the new cluster are higher than this number. They are also higher than the wall clock in microseconds
    /// since 1970, so a floor is needed only if the clock is behind, or if an earlier restore of the same or a later copy had a
    /// floor, or a clock that was ahead.
    /// </summary>
    public ulong Floor { get; init; }

    /// <exception cref="ArgumentOutOfRangeException">An option is out of range.</exception>
    internal void Check()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(Grace, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Grace, TimeSpan.FromDays(1));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Floor, MaxFloor);
    }

    internal Succession After(Succession old, TimeProvider time)
    {
        Check();
        var clockUs = (ulong)Math.Max(1, (time.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond);
        return old.Next(clockUs, Floor, (ulong)Grace.TotalMilliseconds);
    }
}
