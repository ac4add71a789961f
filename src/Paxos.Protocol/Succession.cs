namespace Paxos.Protocol;

/// <summary>
/// Identifies a cluster that began with the data of another one, by a restore or a recovery. A cluster that began empty has the default value.
/// </summary>
/// <param name="Floor">The versions and fencing tokens of this cluster are higher than this number. A later cluster has a higher floor.</param>
/// <param name="OffsetUs">How far the floor was ahead of the wall clock, in microseconds. The next floor is at least as far ahead.</param>
/// <param name="GraceMs">No lock is granted for this much log time, because holders in the lost history may still be running.</param>
internal readonly record struct Succession(ulong Floor, ulong OffsetUs, ulong GraceMs)
{
    /// <summary>
    /// The numbers that are left out if the wall clock cannot supply the floor. At 50,000 writes per second, they last for 250 days.
    /// </summary>
    public const ulong Gap = 1UL << 40;

    /// <summary>The highest floor that an operator can ask for. It leaves room below 2^53, where JavaScript begins to round.</summary>
    public const ulong MaxFloor = 1UL << 52;

    public bool IsNone => Floor == 0;

    /// <summary>
    /// Returns the succession of a cluster that begins with this cluster's data. The floor follows the wall clock in microseconds, because
    /// a copy cannot know of other clusters that began with the same data. No log uses a million numbers in a second.
    /// </summary>
    /// <param name="floor">The operator's floor, or 0.</param>
    public Succession Next(ulong clockUs, ulong floor, ulong graceMs)
    {
        var next = clockUs + OffsetUs > Floor ? clockUs + OffsetUs : Floor + Gap;
        // The clock is added, so that two restores with the same floor differ too.
        if (floor > next)
            next = floor + clockUs;
        return new Succession(next, next - clockUs, graceMs);
    }

    public void Write(CanonicalWriter writer)
    {
        writer.Number(Floor);
        writer.Number(OffsetUs);
        writer.Number(GraceMs);
    }

    public static Succession Read(ref CanonicalReader reader) =>
        new Succession(reader.Number(), reader.Number(), reader.Number()) is { IsNone: false } read ? read : default;
}
