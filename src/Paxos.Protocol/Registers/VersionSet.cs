using System.Collections.Immutable;

namespace Paxos.Protocol.Registers;

/// <summary>The versions at which a command may change a register. Version 0 stands for an absent key.</summary>
/// <param name="IsComplement">True: the set has all versions except the listed ones.</param>
internal sealed record VersionSet(EquatableArray<ulong> Listed, bool IsComplement)
{
    public const int MaxListed = 64;

    public bool Contains(ulong version) => Listed.AsSpan().Contains(version) != IsComplement;

    public void Write(CanonicalWriter writer)
    {
        writer.Flag(IsComplement);
        writer.Number((ulong)Listed.Count);
        foreach (var version in Listed.AsSpan())
            writer.Number(version);
    }

    public static VersionSet Read(ref CanonicalReader reader)
    {
        var isComplement = reader.Flag();
        var listed = ImmutableArray.CreateBuilder<ulong>();
        for (var left = reader.Number(); left > 0; left--)
            listed.Add(reader.Number());
        return new VersionSet(listed.ToImmutable(), isComplement);
    }
}
