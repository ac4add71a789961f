using System.Buffers.Binary;
using Paxos.Actors.Platforms;
using Paxos.Protocol;

namespace Paxos.Actors.Storage;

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
