using System.Runtime.CompilerServices;

namespace Paxos.TestKit.AkkaCluster.Shims;

/// <summary>
/// Gives the hash codes of strings and of <see cref="HashCode"/> the same seed in every process, through private fields of .NET.
/// Akka.Cluster iterates over hash sets, so the order of its messages depends on them.
/// </summary>
internal static class HashSeeds
{
    private const uint Seed = 42;

    /// <summary>Why the seeds are not fixed, or null.</summary>
    public static string? Problem { get; private set; } = "the startup hook of Paxos.TestKit.Cluster has not run";

    /// <summary>Call it before any table with such hash codes is filled.</summary>
    public static void Fix()
    {
        try
        {
            // The static constructors must have drawn their seeds first.
            _ = HashCode.Combine(nameof(Seed));
            (SeedOfStrings(null), SeedOfHashCode(default)) = (Seed, Seed);
            Problem = null;
        }
        catch (Exception e) when (e is MissingFieldException or TypeLoadException or BadImageFormatException)
        {
            Problem = $"the seeds of hash codes cannot be fixed: {e.Message}";
        }
    }

    [UnsafeAccessor(UnsafeAccessorKind.StaticField, Name = "<DefaultSeed>k__BackingField")]
    private static extern ref ulong SeedOfStrings([UnsafeAccessorType("System.Marvin")] object? owner);

    [UnsafeAccessor(UnsafeAccessorKind.StaticField, Name = "s_seed")]
    private static extern ref uint SeedOfHashCode(HashCode owner);
}
