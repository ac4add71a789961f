namespace Paxos.Protocol.SingleDecree;

/// <summary>A node from which this node copies instances, and the progress of the copy.</summary>
/// <param name="openEpoch">The last epoch that the node had opened when it sent its first page.</param>
internal sealed class EpochSource(Member member, uint openEpoch)
{
    public Member Member => member;

    public uint OpenEpoch => openEpoch;

    public ulong After { get; set; }

    public ulong Next { get; set; }

    public bool IsLast { get; set; }

    /// <summary>True while the acceptors take over a page.</summary>
    public bool IsTaking { get; set; }

    public bool IsComplete { get; set; }

    public PageExtent Extent => new(openEpoch, Next, IsLast);

    public void Write(CanonicalWriter writer)
    {
        writer.Node(member.Id);
        writer.Incarnation(member.Incarnation);
        writer.Number(openEpoch);
        writer.Number(After);
        writer.Number(Next);
        writer.Flag(IsLast);
        writer.Flag(IsTaking);
        writer.Flag(IsComplete);
    }

    public static EpochSource Read(ref CanonicalReader reader) => new(new Member(reader.Node(), reader.Incarnation()), (uint)reader.Number())
    {
        After = reader.Number(),
        Next = reader.Number(),
        IsLast = reader.Flag(),
        IsTaking = reader.Flag(),
        IsComplete = reader.Flag(),
    };
}
