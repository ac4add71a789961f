namespace Paxos.Protocol.SingleDecree;

/// <summary>
/// The highest position that a peer has announced for its store, and the process that announced it. A cursor is weaker evidence,
/// because it names no process, and a store that has gone back to an older copy uses the same positions again.
/// </summary>
/// <param name="Earlier">The highest position that the processes before <paramref name="Process"/> have announced.</param>
internal readonly record struct Announcement(Member Source, ulong Process, ulong Position, ulong Earlier)
{
    /// <summary>Returns what is known after a heartbeat with this marked position.</summary>
    /// <remarks>Only a higher position counts. A late heartbeat therefore never makes its process look like the newer one.</remarks>
    public Announcement Hear(Member source, ulong process, ulong position) =>
        source != Source ? new(source, process, position, Earlier: 0)
        : position <= Position ? this
        : new(source, process, position, Before(process));

    /// <summary>Returns the position that this process of the source must have had in its store when it began.</summary>
    public ulong Before(ulong process) => process == Process ? Earlier : Position;
}
