using Paxos.Protocol;

namespace Paxos.ZooKeeper.Tree;

/// <summary>Settings that change what a command does. They are part of the log, which has those of the leader.</summary>
/// <param name="TickMs">ZooKeeper's tickTime. Sessions end at a multiple of its half.</param>
/// <param name="CleanEveryMs">The interval at which containers and TTL nodes are deleted.</param>
internal sealed record TreeSettings(uint TickMs = 2000, uint CleanEveryMs = 60_000)
{
    public Value Encode()
    {
        var writer = new CanonicalWriter();
        writer.Number(TickMs);
        writer.Number(CleanEveryMs);
        return writer.Taken;
    }

    /// <exception cref="FormatException">The bytes end too early.</exception>
    public static TreeSettings Decode(Value encoded)
    {
        var reader = new CanonicalReader(encoded.Bytes.Span);
        return new TreeSettings((uint)reader.Number(), (uint)reader.Number());
    }
}
