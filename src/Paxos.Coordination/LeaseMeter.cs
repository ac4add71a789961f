using System.Diagnostics.Metrics;
using Paxos.Actors;
using Paxos.Actors.Reports;

namespace Paxos.Coordination;

/// <summary>
/// The metrics of all leases, locks and leaderships of this process. The name of a lease is not an attribute, because each shard would add
/// a time series.
/// </summary>
internal static class LeaseMeter
{
    private static readonly Meter Meter = new(PaxosExtension.MeterName);

    private static readonly Histogram<double> Acquired = PaxosMeter.Duration(
        Meter, "paxos.lease.acquire.duration", "Time until the cluster has answered a request for a lease.");

    private static readonly UpDownCounter<int> Held = Meter.CreateUpDownCounter<int>(
        "paxos.lease.held", "{lease}", "Leases that this process holds.");

    private static readonly Counter<int> Losses = Meter.CreateCounter<int>(
        "paxos.lease.losses", "{lease}", "Leases that this process has lost without releasing them.");

    /// <param name="outcome">acquired, queued, refused or failed.</param>
    public static void OnAnswer(TimeSpan took, string outcome) =>
        Acquired.Record(took.TotalSeconds, new KeyValuePair<string, object?>("paxos.lease.outcome", outcome));

    public static void OnWon() => Held.Add(1);

    /// <param name="reason">Null: the owner has released the lease.</param>
    public static void OnEnded(LossReason? reason)
    {
        Held.Add(-1);
        if (reason is { } loss)
            Losses.Add(1, new KeyValuePair<string, object?>("paxos.lease.reason", loss == LossReason.Expired ? "expired" : "taken"));
    }
}
