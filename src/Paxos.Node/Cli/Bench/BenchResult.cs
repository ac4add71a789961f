using System.Globalization;
using System.Text.Json.Serialization;

namespace Paxos.Node.Cli;

/// <summary>The result of a run. Latencies are in milliseconds and include only successful operations.</summary>
/// <param name="Total">Includes <paramref name="Failed"/>.</param>
/// <param name="Refused">Failed operations that certainly did not happen. The outcome of the other failures is unknown.</param>
internal sealed record BenchResult(
    string Op,
    int Clients,
    int SizeBytes,
    long Total,
    long Failed,
    long Refused,
    double OpsPerSecond,
    double P50Ms,
    double P99Ms,
    double MaxMs,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] WatchResult? Watch = null)
{
    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"{Op} clients={Clients} size={SizeBytes}: {OpsPerSecond:F0} op/s  p50 {P50Ms:F2}  p99 {P99Ms:F2}  max {MaxMs:F2}   (ms){Failures}{(Watch is null ? "" : $"\n{Watch}")}");

    private string Failures => Failed == 0 ? "" : string.Create(
        CultureInfo.InvariantCulture, $"  FAILED {Failed} of {Total} ({Refused} certainly not done, {Failed - Refused} unknown)");
}

/// <summary>The result of the watches. Latencies are in milliseconds, from the start of a write until its event arrives.</summary>
/// <param name="Missed">Events of acknowledged writes that did not arrive, because a reset replaced them.</param>
/// <param name="Breaks">How often a watch was opened again.</param>
/// <param name="Resets">How often a watch got the current value instead of the changes before it.</param>
internal sealed record WatchResult(
    int Count, long Events, long Missed, long Breaks, long Resets, double EventsPerSecond, double P50Ms, double P99Ms, double MaxMs)
{
    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"watch count={Count}: {EventsPerSecond:F0} events/s  p50 {P50Ms:F2}  p99 {P99Ms:F2}  max {MaxMs:F2}   (ms){Trouble}");

    private string Trouble => Missed + Breaks + Resets == 0 ? "" : string.Create(
        CultureInfo.InvariantCulture, $"  MISSED {Missed} of {Missed + Events} ({Breaks} breaks, {Resets} resets)");
}
