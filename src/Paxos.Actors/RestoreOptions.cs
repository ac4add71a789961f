using Paxos.Protocol;

namespace Paxos.Actors;

/// <summary>How a restored or recovered cluster relates to the old one, and keeps clear of its clients.</summary>
public sealed record RestoreOptions
{
    /// <summary>The highest <see cref="Floor"/>.</summary>
    public const ulong MaxFloor = Succession.MaxFloor;

    /// <summary>ZooKeeper's longest session timeout.</summary>
    internal static readonly TimeSpan DefaultGrace = TimeSpan.FromSeconds(40);

    private const string Choice =
        "For a test, give the new cluster another name with --cluster NEW-NAME. To stop the old cluster and take its place, pass "
        + "--replace. In code, these are the argument cluster and RestoreOptions.Replace.";

    /// <summary>
    /// True: the new cluster keeps the name of the old one. It stops each old node that it reaches, and the clients follow it.
    /// False: the new cluster needs another name, and is unrelated to the old one.
    /// </summary>
    public bool Replace { get; init; }

    /// <summary>
    /// No lock, lease or ephemeral znode is granted for this time after the new cluster has started, 0 to 1 day. Use at least the longest
    /// timeout of a lock or a session. Null: 40 s, and data with a lock of a longer timeout is refused.
    /// </summary>
    public TimeSpan? Grace { get; init; }

    /// <summary>
    /// Versions and fencing tokens of the new cluster are higher than this number. They are also higher than the wall clock in microseconds
    /// since 1970, so a floor is needed only if the clock is behind, or if an earlier restore of the same or a later copy had a
    /// floor, or a clock that was ahead.
    /// </summary>
    public ulong Floor { get; init; }

    internal TimeSpan GraceInForce => Grace ?? DefaultGrace;

    /// <summary>Checks what does not depend on the old data.</summary>
    /// <param name="cluster">The name of the new cluster, or null.</param>
    /// <exception cref="ArgumentException">An option is out of range, or there is neither a name nor <see cref="Replace"/>.</exception>
    internal void Check(string? cluster)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(GraceInForce, TimeSpan.Zero, nameof(Grace));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(GraceInForce, TimeSpan.FromDays(1), nameof(Grace));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Floor, MaxFloor);
        if (cluster is null && !Replace)
            throw new ArgumentException($"Say whether the new cluster replaces the old one. {Choice}");
        if (cluster is not null && !NodeId.IsValid(cluster))
            throw new ArgumentException($"'{cluster}' is no name of a cluster: 1 to {NodeId.MaxLength} characters of a-z A-Z 0-9 - _ .");
    }

    /// <summary>Returns the name and the <see cref="Lineage.Id"/> of the new cluster.</summary>
    /// <remarks>Nodes yield to a later cluster with their id, and clients follow it. So only a replacement keeps the id.</remarks>
    /// <exception cref="ArgumentException">The name contradicts <see cref="Replace"/>.</exception>
    internal (string Name, ulong Id) Identify(string? cluster, string oldName, ulong oldId, Random random)
    {
        var name = cluster ?? oldName;
        if (Replace && name != oldName)
            throw new ArgumentException($"A cluster that replaces '{oldName}' keeps that name, and cannot be named '{name}'. {Choice}");
        if (!Replace && name == oldName)
            throw new ArgumentException($"'{name}' is the name of the old cluster. {Choice}");
        return (name, Replace ? oldId : (ulong)random.NextInt64(1, long.MaxValue));
    }

    internal Succession After(Succession old, TimeProvider time)
    {
        var clockUs = (ulong)Math.Max(1, (time.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond);
        return old.Next(clockUs, Floor, (ulong)GraceInForce.TotalMilliseconds);
    }
}
