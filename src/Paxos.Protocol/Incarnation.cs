using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace Paxos.Protocol;

/// <summary>
/// A random 128-bit number that a node draws when it creates its data directory. A node that lost its disk does not know its promises, so
/// it returns as another incarnation without a vote.
/// </summary>
public readonly record struct Incarnation : IComparable<Incarnation>
{
    // Two halves, because ReadyToRun does not compile methods that use a type with a field of type UInt128. The JIT would compile each of
    // them when a node starts.
    private readonly ulong high;
    private readonly ulong low;

    public Incarnation(UInt128 number) => (high, low) = ((ulong)(number >> 64), (ulong)number);

    public UInt128 Number
    {
        get => new(high, low);
        // Without it, JSON reads the incarnations in a status as 0.
        init => (high, low) = ((ulong)(value >> 64), (ulong)value);
    }

    public static bool TryParse([NotNullWhen(true)] string? text, out Incarnation incarnation)
    {
        var parsed = UInt128.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var number);
        incarnation = new Incarnation(number);
        return parsed && text!.Length == 32;
    }

    public int CompareTo(Incarnation other) => Number.CompareTo(other.Number);

    /// <summary>Returns 32 hexadecimal digits.</summary>
    public override string ToString() => Number.ToString("x32", CultureInfo.InvariantCulture);
}
