using Paxos.Protocol;

namespace Paxos.Actors.Clients;

/// <summary>
/// The cluster that a client uses. The numbers of sessions, tickets and revisions mean something else in any other cluster, except in its
/// successor. So the client never leaves it.
/// </summary>
internal sealed class KnownCluster
{
    public const string NoMember = "No member of the cluster answers. Check paxos.client.contacts.";

    private object? lineage;

    /// <summary>Why calls are not served now, or null. Any thread may read it.</summary>
    public string? Missing { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = NoMember;

    /// <summary>Null: the client has not chosen a cluster yet. Any thread may read it.</summary>
    public Lineage? Lineage { get => (Lineage?)Volatile.Read(ref lineage); set => Volatile.Write(ref lineage, value); }

    /// <summary>The text of the cluster's key layout. Empty: no member has named it. Any thread may read it.</summary>
    public string KeyLayout { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = "";
}
