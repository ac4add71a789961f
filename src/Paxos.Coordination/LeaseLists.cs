using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Protocol;
using Paxos.Protocol.Leases;

namespace Paxos.Coordination;

/// <summary>A lock, a lease or an election that has a holder or a queue.</summary>
/// <param name="Name">A name of about 500 bytes or more appears as <c>sha256:</c> and its digest.</param>
/// <param name="Holder">The owner of a lease. For a lock or an election, it begins with the host and the process id. Null: nobody.</param>
/// <param name="Token">The holder's fencing token, or 0.</param>
/// <param name="Value">The value that the leader of an election has published. Otherwise empty.</param>
/// <param name="Waiting">The length of the queue.</param>
/// <param name="Waiters">The first 100 owners in the queue.</param>
public sealed record LeaseListItem(string Name, string? Holder, ulong Token, string Value, int Waiting, IReadOnlyList<string> Waiters);

/// <param name="Next">The value of <c>after</c> for the next page. Null: this is the last page.</param>
public sealed record LeasePage(IReadOnlyList<LeaseListItem> Items, string? Next);

/// <summary>Lists locks, leases and elections in the ordinal order of their names. Each page is a linearizable read.</summary>
public static class LeaseLists
{
    /// <summary>Returns a page of those whose names have the prefix.</summary>
    /// <param name="after">The page begins after this name, or with the first one.</param>
    /// <param name="limit">1 to 1,000. A page also ends at about 512 KiB.</param>
    /// <exception cref="NotAppliedException">There was no answer in time, or the user may not read these names.</exception>
    public static Task<LeasePage> ListLocksAsync(this IPaxos paxos, string prefix = "", string? after = null, int limit = 100, CancellationToken ct = default) =>
        ListAsync(paxos, LeaseNames.Lock, prefix, after, limit, ct);

    /// <inheritdoc cref="ListLocksAsync"/>
    public static Task<LeasePage> ListLeasesAsync(this IPaxos paxos, string prefix = "", string? after = null, int limit = 100, CancellationToken ct = default) =>
        ListAsync(paxos, LeaseNames.Lease, prefix, after, limit, ct);

    /// <inheritdoc cref="ListLocksAsync"/>
    public static Task<LeasePage> ListElectionsAsync(this IPaxos paxos, string prefix = "", string? after = null, int limit = 100, CancellationToken ct = default) =>
        ListAsync(paxos, LeaseNames.Election, prefix, after, limit, ct);

    internal static async Task<LeasePage> ListAsync(IPaxos paxos, string kind, string prefix, string? after, int limit, CancellationToken ct)
    {
        if (new NameRange(prefix, after ?? "", limit).Problem is { } problem)
            throw new ArgumentException(problem);
        // A lock may have the empty name, and the next page begins after it.
        var question = LeaseListing.Question(new NameRange(kind + prefix, after is null ? "" : kind + after, limit));
        var listing = LeaseListing.Decode(await LeaseKeeper.Of(paxos).Calls.QueryAsync(question, isLocal: false, ct).ConfigureAwait(false));
        List<LeaseListItem> items = [.. listing.Items.Select(ToItem)];
        return new LeasePage(items, listing.HasMore ? items[^1].Name : null);

        LeaseListItem ToItem(ListedLease lease) => new(
            lease.Name[kind.Length..], lease.State.Token == 0 ? null : lease.State.Owner, lease.State.Token, lease.State.Note, lease.State.Waiting, lease.Waiters);
    }
}
