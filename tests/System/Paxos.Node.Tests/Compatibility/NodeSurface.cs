using System.Net;
using System.Text.RegularExpressions;
using Paxos.Node.Tests.Processes;

namespace Paxos.Node.Tests.Compatibility;

/// <summary>Starts a node with the ZooKeeper service, and lists its metrics and their labels.</summary>
internal static partial class NodeSurface
{
    [GeneratedRegex(@"^# TYPE (paxos_\w+) ", RegexOptions.Multiline)]
    private static partial Regex Metric { get; }

    [GeneratedRegex("[{,](paxos_\\w+)=\"")]
    private static partial Regex Label { get; }

    public static async Task<List<string>> ListAsync(string scratch)
    {
        var ports = FreePorts.Take(3);
        await using var node = new NodeProcess(
            NodeProcess.Built,
            [
                "node", "--id", "a", "--data", Path.Combine(scratch, "data"), "--members", $"a=127.0.0.1:{ports[0]}", "--bootstrap",
                "--http", $"127.0.0.1:{ports[1]}", "--zookeeper", $"127.0.0.1:{ports[2]}",
            ],
            environment: ["PAXOS__OPERATION_TIMEOUT=2m"]);
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{ports[1]}") };
        await Eventually.HoldsAsync(() => IsReadyAsync(http), () => $"The node is not ready:\n{node.Printed}");

        // The node begins to measure at the first scrape. If one of its own calls is running then, that scrape has the call's duration
        // but not that of its journal write. The exporter caches scrapes, so wait until both metrics are present.
        var scrape = await http.GetStringAsync("/metrics");
        await Eventually.HoldsAsync(
            async () =>
            {
                using var written = await http.PutAsync("/v1/registers/measured", new StringContent("1"));
                scrape = await http.GetStringAsync("/metrics");
                return scrape.Contains("paxos_stage=\"call\"", StringComparison.Ordinal)
                    && scrape.Contains("paxos_journal_persist_duration", StringComparison.Ordinal);
            },
            () => $"The metrics have no duration of a call and of its write:\n{scrape}");
        return
        [
            .. Metric.Matches(scrape).Select(metric => $"metric {metric.Groups[1]}"),
            .. Label.Matches(scrape).Select(label => $"metric {label.Groups[1]}"),
        ];
    }

    private static async Task<bool> IsReadyAsync(HttpClient http)
    {
        try
        {
            using var response = await http.GetAsync("/health/ready");
            return response.StatusCode == HttpStatusCode.OK;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
