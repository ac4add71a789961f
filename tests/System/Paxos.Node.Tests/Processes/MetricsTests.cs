using System.Globalization;
using System.Text.RegularExpressions;

namespace Paxos.Node.Tests.Processes;

/// <summary>The metrics are exactly those in docs/reference/metrics.md, and they change with what happens.</summary>
[Collection(OneClusterAtATime.Name)]
[Trait("Tier", "ci")]
public sealed partial class MetricsTests(CalmCluster cluster) : IClassFixture<CalmCluster>
{
    private static readonly HttpClient Http = new() { Timeout = TimeSpan.FromSeconds(20) };

    [Fact]
    public async Task Metrics_tell_who_leads_and_grow_with_what_a_node_does()
    {
        // On a busy machine, another node may lead by now.
        var leader = "";
        var before = await ScrapeAsync("a");
        await Eventually.HoldsAsync(
            async () => (before = await ScrapeAsync(leader = await cluster.LeaderAsync())).Sum("paxos_log_leader", "paxos_group=\"default\"") == 1,
            () => $"no node says that it leads:\n{before.Text}");
        // Over HTTP, because a node counts only its own calls, and a client's first call may go to any member.
        Assert.Equal(0, (await CommandLineRun.Of("bench", "--over", "http", "--op", "write", "--total", "20", "--keys", "5", "--endpoints", cluster.Endpoint(leader))).ExitCode);
        Assert.Equal(0, (await CommandLineRun.Of("get", "bench/1", "--endpoints", cluster.Endpoint(leader))).ExitCode);

        // The answer may still be the one from a moment ago.
        var after = before;
        await Eventually.HoldsAsync(
            async () => (after = await ScrapeAsync(leader)).Sum("paxos_log_reads_total", "paxos_outcome=\"confirmed\"") >= before.Sum("paxos_log_reads_total", "paxos_outcome=\"confirmed\"") + 1,
            () => $"the read was never counted:\n{after.Text}");
        // The node counts the read before it updates the number of pending calls.
        await Eventually.HoldsAsync(
            async () => (after = await ScrapeAsync(leader)).Sum("paxos_log_pending_calls") == 0, () => $"a call is still pending:\n{after.Text}");

        Assert.Equal(1, after.Sum("paxos_node_running"));
        Assert.Equal(40, after.Sum("paxos_log_commands_total", "paxos_outcome=\"applied\"") - before.Sum("paxos_log_commands_total", "paxos_outcome=\"applied\""));
        Assert.True(after.Sum("paxos_log_applied_commands_total") >= before.Sum("paxos_log_applied_commands_total") + 40);
        foreach (var grown in (string[])["paxos_log_chosen_slot", "paxos_log_applied_slot", "paxos_node_sent_messages_total",
            "paxos_node_received_messages_total", "paxos_journal_persist_duration_seconds_count", "paxos_journal_persist_duration_seconds_sum"])
            Assert.True(after.Sum(grown) > before.Sum(grown), $"{grown} did not grow:\n{after.Text}");
        Assert.True(after.Sum("paxos_log_stage_duration_seconds_count", "paxos_stage=\"call\"") >= 40);
        foreach (var stage in (string[])["queue", "quorum", "apply"])
            Assert.True(after.Sum("paxos_log_stage_duration_seconds_count", $"paxos_stage=\"{stage}\"") >= 20, $"{stage}:\n{after.Text}");
        foreach (var there in (string[])["paxos_log_ballot_round", "paxos_log_proposals_total", "paxos_log_leader_changes_total", "paxos_journal_size_bytes"])
            Assert.True(after.Sum(there) >= 1, $"{there} is not there:\n{after.Text}");
        foreach (var idle in (string[])["paxos_log_trimmed_slot", "paxos_log_pending_calls", "paxos_log_queue_size_bytes", "paxos_snapshot_writes_total",
            "paxos_snapshot_failures_total", "paxos_snapshot_written_bytes_total", "paxos_snapshot_longest_hold_seconds"])
            Assert.True(after.Sum(idle) == 0, $"{idle} is not 0:\n{after.Text}");
    }

    [Fact]
    public async Task The_documentation_lists_every_metric_that_a_node_has_and_no_other()
    {
        var scrape = await MeasuredAsync();
        var there = TypeLine().Matches(scrape.Text).Select(match => match.Groups[1].Value).ToHashSet();
        var listed = ListedName().Matches(await File.ReadAllTextAsync(Path.Combine(Repository.Root, "docs", "reference", "metrics.md"))).Select(match => match.Groups[1].Value).ToHashSet();

        Assert.NotEmpty(there);
        Assert.Equal(there.Order(), listed.Order());
    }

    [Theory]
    [InlineData("grafana-dashboard.json")]
    [InlineData("alerts.yaml")]
    public async Task The_dashboard_and_the_alert_rules_use_only_metrics_and_labels_that_a_node_has(string file)
    {
        var scrape = await MeasuredAsync();
        var text = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "docs", "operations", "monitoring", file));
        text = text.Replace("\\\"", "\"", StringComparison.Ordinal);
        var series = SeriesLine().Matches(scrape.Text)
            .Select(match => (Name: match.Groups[1].Value, Labels: match.Groups[2].Value))
            .ToList();
        var labels = series.SelectMany(one => LabelName().Matches(one.Labels)).Select(match => match.Groups[1].Value).ToHashSet();

        var used = UsedName().Matches(text).Select(match => match.Value).ToHashSet();
        Assert.True(used.Count > 10, string.Join(", ", used));
        Assert.Empty(used.Except(series.Select(one => one.Name)).Except(labels));
        // Each label that selects series must belong to that metric, and have that value.
        foreach (Match selected in Selector().Matches(text))
        {
            foreach (Match label in LabelName().Matches(selected.Groups[2].Value))
            {
                // A value that begins with $ is a variable of the dashboard.
                foreach (var given in label.Groups[2].Value.Split('|'))
                {
                    var value = given.StartsWith('$') ? "" : $"{given}\"";
                    var (name, wanted) = (selected.Groups[1].Value, $"{label.Groups[1].Value}=\"{value}");
                    Assert.Contains(series, one => one.Name == name && one.Labels.Contains(wanted, StringComparison.Ordinal));
                }
            }
        }
    }

    // A histogram exists only when something was measured, and only the leader measures slots with commands. Each leader gets at most one
    // command, so that the last answer includes it. The first test counts commands.
    private async Task<Scrape> MeasuredAsync()
    {
        Scrape scrape = null!;
        var written = new HashSet<string>();
        await Eventually.HoldsAsync(
            async () =>
            {
                var leader = await cluster.LeaderAsync();
                if ((scrape = await ScrapeAsync(leader)).Text.Contains("paxos_stage=\"apply\"", StringComparison.Ordinal))
                    return true;
                if (written.Add(leader))
                    await CommandLineRun.Of("set", "measured", "1", "--endpoints", cluster.Endpoint(leader));
                return false;
            },
            () => $"the leader has measured no slot:\n{scrape.Text}");
        return scrape;
    }

    private async Task<Scrape> ScrapeAsync(string id)
    {
        using var response = await Http.GetAsync($"{cluster.Endpoint(id)}/metrics");
        Assert.Equal("text/plain", response.EnsureSuccessStatusCode().Content.Headers.ContentType?.MediaType);
        return new Scrape(await response.Content.ReadAsStringAsync());
    }

    [GeneratedRegex(@"^# TYPE (paxos_\w+) ", RegexOptions.Multiline)]
    private static partial Regex TypeLine();

    [GeneratedRegex(@"^\| `(paxos_\w+)", RegexOptions.Multiline)]
    private static partial Regex ListedName();

    [GeneratedRegex(@"^(\w+)\{(.*)\} ", RegexOptions.Multiline)]
    private static partial Regex SeriesLine();

    [GeneratedRegex("(\\w+)=~?\"([^\"]*)\"")]
    private static partial Regex LabelName();

    [GeneratedRegex(@"\bpaxos_\w+")]
    private static partial Regex UsedName();

    [GeneratedRegex(@"\b(paxos_\w+)\{([^}]*)\}")]
    private static partial Regex Selector();

    private sealed record Scrape(string Text)
    {
        public double Sum(string name, string label = "")
        {
            var series = Text.Split('\n')
                .Where(line => line.StartsWith(name + "{", StringComparison.Ordinal) && line.Contains(label, StringComparison.Ordinal))
                .ToList();
            Assert.True(series.Count > 0, $"{name} {label} is not there:\n{Text}");
            // The labels are followed by the value, and sometimes by a time.
            return series.Sum(line => double.Parse(line[(line.LastIndexOf('}') + 1)..].Trim().Split(' ')[0], CultureInfo.InvariantCulture));
        }
    }
}
