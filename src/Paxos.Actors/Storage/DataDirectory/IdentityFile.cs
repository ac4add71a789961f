using System.Buffers.Binary;
using System.Text;
using Paxos.Actors.Platforms;
using Paxos.Protocol;
using Paxos.Protocol.Membership;

namespace Paxos.Actors.Storage;

/// <summary>A short text that says to which node a data directory belongs. Its last line is a checksum.</summary>
internal static class IdentityFile
{
    private const string FirstLine = "paxos data directory, format 1";

    // Earlier versions refuse this format with every journal. They would vote without the decisions in the store.
    private const string FirstLineWithStore = "paxos data directory, format 2";
    private const string Forming = "forming";
    private const string Formed = "formed";

    public static byte[] Encode(Identity identity, bool isFormed, bool hasStore = false)
    {
        var text =
            $"{(hasStore ? FirstLineWithStore : FirstLine)}\n"
            + $"cluster {identity.Cluster}\n"
            + $"node {identity.Node}\n"
            + $"incarnation {identity.Incarnation}\n"
            + $"state {(isFormed ? Formed : Forming)}\n";
        return ChecksummedText.Encode(text);
    }

    /// <summary>Returns true if a newer version has written the file.</summary>
    public static bool IsNewer(ReadOnlySpan<byte> bytes) =>
        bytes.StartsWith(Encoding.UTF8.GetBytes(FirstLine[..^1])) && !bytes.StartsWith(Encoding.UTF8.GetBytes(FirstLine))
        && !HasStore(bytes);

    public static bool HasStore(ReadOnlySpan<byte> bytes) => bytes.StartsWith(Encoding.UTF8.GetBytes(FirstLineWithStore));

    /// <summary>Returns null if the file is damaged.</summary>
    public static (Identity Identity, bool IsFormed)? Decode(ReadOnlySpan<byte> bytes)
    {
        var lines = Encoding.UTF8.GetString(bytes).Split('\n');
        if (lines.Length != 7
            || !NodeId.IsValid(Word(lines[1]))
            || !NodeId.IsValid(Word(lines[2]))
            || !Incarnation.TryParse(Word(lines[3]), out var incarnation))
        {
            return null;
        }
        var identity = new Identity(Word(lines[1]), new NodeId(Word(lines[2])), incarnation);
        var isFormed = Word(lines[4]) == Formed;
        return bytes.SequenceEqual(Encode(identity, isFormed, HasStore(bytes))) ? (identity, isFormed) : null;
    }

    private static string Word(string line) => line[(line.LastIndexOf(' ') + 1)..];
}

/// <summary>Draws random numbers of 128 bits, so that no number is ever drawn twice.</summary>
internal static class Incarnations
{
    public static Incarnation Draw(Platform platform)
    {
        Span<byte> random = stackalloc byte[16];
        platform.FillUnique(random);
        return new Incarnation(BinaryPrimitives.ReadUInt128BigEndian(random));
    }
}
