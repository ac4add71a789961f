using Akka.Actor;

namespace Paxos.Actors.Clients;

/// <summary>
/// The renewals of sessions and leases that have no answer yet. If one is overdue, the other members get it too. A session may end long
/// before the client gives up on a member that hangs or is cut off.
/// </summary>
/// <param name="patience">A renewal is overdue after this time.</param>
internal sealed class PendingRenewals(TimeSpan patience)
{
    private readonly SortedDictionary<ulong, Renewal> byCall = [];

    public void Add(PendingCall call, TimeSpan now) => byCall.Add(call.Call.Id, new Renewal(call, now + patience, []));

    public void Remove(ulong id) => byCall.Remove(id);

    public bool IsAnyOverdue(TimeSpan now) => byCall.Values.Any(renewal => renewal.DueAt <= now);

    /// <summary>Returns the overdue renewals that this member does not have yet. Each member gets a renewal once.</summary>
    public List<PendingCall> TakeFor(Address member, TimeSpan now) =>
    [
        .. byCall.Values
            .Where(renewal => renewal.DueAt <= now && renewal.Call.SentTo != member && renewal.Others.Add(member))
            .Select(renewal => renewal.Call),
    ];

    /// <summary>True if this member has only an additional copy of the call. Its failure then does not end the call.</summary>
    public bool IsCopyAt(Address member, ulong id) =>
        byCall.TryGetValue(id, out var renewal) && renewal.Call.SentTo != member && renewal.Others.Contains(member);

    private sealed record Renewal(PendingCall Call, TimeSpan DueAt, HashSet<Address> Others);
}
