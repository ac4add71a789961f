namespace Paxos.Protocol.Log;

/// <summary>A configuration that the leader will propose as soon as a quorum of its voters holds the log.</summary>
/// <param name="Through">A quorum must hold all slots up to this one.</param>
/// <param name="Asker">The node to answer if the change is refused. Default: the leader itself wants to promote a learner.</param>
internal sealed record PendingChange(Configuration Next, ulong Through, NodeId Asker = default, ulong Id = 0, int Retries = 0)
{
    public bool IsAsked => Asker != default;

    public static void Write(PendingChange? change, CanonicalWriter writer)
    {
        writer.Value(change?.Next.Encode());
        if (change is null)
            return;
        writer.Number(change.Through);
        writer.Node(change.Asker);
        writer.Number(change.Id);
        writer.Number((ulong)change.Retries);
    }

    public static PendingChange? Read(ref CanonicalReader reader) => reader.Value() is { } next
        ? new PendingChange(Configuration.Decode(next), reader.Number(), reader.Node(), reader.Number(), (int)reader.Number())
        : null;
}
