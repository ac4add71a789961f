namespace Paxos.TestKit.AkkaCluster.Shims;

// The kit seeds Random.Shared on the thread of each run.
[ShimsOf("System.Random")]
internal static class RandomShims
{
    public static Random New() => Simulation.Current is null ? new Random() : Random.Shared;

    /// <summary>For static constructors, whose instance serves real time and all later runs.</summary>
    public static Random NewStatic() => Random.Shared;
}

[ShimsOf("System.Guid")]
internal static class GuidShims
{
    private const int Bytes = 16, TimeBytes = 6, VersionByte = 6, VariantByte = 8;

    [PerRun]
    public static Guid NewGuid() => Simulation.Current is null ? Guid.NewGuid() : Draw(version: 4, prefix: []);

    [PerRun]
    public static Guid CreateVersion7() => CreateVersion7(DateTimeOffsetShims.UtcNow());

    [PerRun]
    public static Guid CreateVersion7(DateTimeOffset timestamp) => Simulation.Current is null
        ? Guid.CreateVersion7(timestamp)
        : Draw(version: 7, Guid.CreateVersion7(timestamp).ToByteArray(bigEndian: true).AsSpan(0, TimeBytes));

    // RFC 9562, section 4.
    private static Guid Draw(int version, ReadOnlySpan<byte> prefix)
    {
        Span<byte> bytes = stackalloc byte[Bytes];
        Random.Shared.NextBytes(bytes);
        prefix.CopyTo(bytes);
        bytes[VersionByte] = (byte)((bytes[VersionByte] & 0x0F) | (version << 4));
        bytes[VariantByte] = (byte)((bytes[VariantByte] & 0x3F) | 0x80);
        return new Guid(bytes, bigEndian: true);
    }
}
