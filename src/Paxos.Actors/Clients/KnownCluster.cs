using Paxos.Protocol;

namespace Paxos.Actors.Clients;

/// <summary>
/// The cluster that a client uses. The numbers of sessions, tickets and revisions mean something else in any other cluster, except in its
/// successor. So the client never leaves it.
/// </summary>
internal sealed class KnownCluster
{
    public const string NoMember = "No member of the cluster answers. Check paxos.client.contacts.";

    /// <summary>Why calls are not served now, or null. Any thread may read it.</summary>
    public string? Missing { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = NoMember;

    /// <summary>Null: the client has not chosen a cluster yet.</summary>
    public Lineage? Lineage { get; set; }
}
