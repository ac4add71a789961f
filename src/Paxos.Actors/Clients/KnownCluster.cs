using System.Diagnostics.CodeAnalysis;
using Paxos.Protocol;

namespace Paxos.Actors.Clients;

/// <summary>
/// The cluster that a client uses. The numbers of sessions, tickets and revisions mean something else in any other cluster, except in its
/// successor.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The source of the token holds nothing that must be released.")]
internal sealed class KnownCluster
{
    public const string NoMember = "No member of the cluster answers. Check paxos.client.contacts.";

    private volatile CancellationTokenSource left = new();

    /// <summary>Why calls are not served now, or null. Any thread may read it.</summary>
    public string? Missing { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = NoMember;

    /// <summary>Null: no member has told it yet.</summary>
    public Lineage? Lineage { get; private set; }

    /// <summary>Empty: no member has told it yet.</summary>
    public string Name { get; set; } = "";

    /// <summary>Canceled when the client leaves the cluster that it uses now. Any thread may read it.</summary>
    public CancellationToken Left => left.Token;

    public bool IsForeign(Lineage theirs) => Lineage is { } own && theirs != own && !theirs.Succeeds(own);

    public void Use(Lineage theirs)
    {
        if (IsForeign(theirs))
        {
            // In this order, so that whoever has the new token sees that the old one is canceled.
            _ = left.CancelAsync();
            left = new CancellationTokenSource();
        }
        Lineage = theirs;
    }
}
