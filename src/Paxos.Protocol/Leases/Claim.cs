using Paxos.Protocol.Log;

namespace Paxos.Protocol.Leases;

/// <summary>An owner that holds a lease or waits for it.</summary>
/// <param name="Ticket">The <see cref="Context.Index"/> of its first command.</param>
/// <param name="Token">The <see cref="Context.Index"/> at which it got the lease. 0: it waits.</param>
internal sealed record Claim(
    ulong Ticket, string Name, string Owner, UInt128 Process, ulong TimeoutMs, string Note, ulong Token, ulong DueMs)
{
    // The memory of a claim's objects, without its texts.
    private const int OverheadBytes = 512;

    /// <summary>An admin has ended the claim. It keeps the lease until its deadline or its release, but cannot be renewed.</summary>
    /// <remarks>The header of a snapshot lists these claims.</remarks>
    public bool IsEnded { get; init; }

    public long SizeBytes => OverheadBytes + (sizeof(char) * (Name.Length + Owner.Length + Note.Length));

    public void Write(CanonicalWriter writer)
    {
        writer.Number(Ticket);
        writer.Text(Name);
        writer.Text(Owner);
        writer.Incarnation(new Incarnation(Process));
        writer.Number(TimeoutMs);
        writer.Text(Note);
        writer.Number(Token);
        writer.Number(DueMs);
    }

    public static Claim Read(ref CanonicalReader reader) => new(
        reader.Number(),
        reader.Text(),
        reader.Text(),
        reader.Incarnation().Number,
        reader.Number(),
        reader.Text(),
        reader.Number(),
        reader.Number());
}
