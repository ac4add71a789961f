namespace Paxos.Node.Tests.Compatibility;

/// <summary>The program has everything that an earlier release had. It may have more.</summary>
[Collection(Processes.OneClusterAtATime.Name)]
[Trait("Tier", "ci")]
[Trait("Gate", "compatibility")]
public sealed class SurfaceTests : IDisposable
{
    // Metrics and labels of aca5d01 that 16777b7 has under another name. The list is closed, because a new name breaks dashboards.
    private static readonly Dictionary<string, string> RenamedAfterAca5d01 = new()
    {
        ["paxos_log_calls_pending"] = "paxos_log_pending_calls",
        ["paxos_messages_received_total"] = "paxos_node_received_messages_total",
        ["paxos_messages_sent_total"] = "paxos_node_sent_messages_total",
        ["paxos_snapshot_hold_longest_seconds"] = "paxos_snapshot_longest_hold_seconds",
        ["group"] = "paxos_group",
        ["outcome"] = "paxos_outcome",
        ["role"] = "paxos_role",
        ["stage"] = "paxos_stage",
    };

    private readonly TemporaryDirectory scratch = new();

    public void Dispose() => scratch.Dispose();

    [Fact]
    public async Task No_command_argument_or_flag_of_a_release_is_gone() => NothingIsGone("commands.txt", await ProgramSurface.CommandsAsync());

    [Fact]
    public async Task No_setting_of_a_release_is_gone() => NothingIsGone("settings.txt", await ProgramSurface.SettingsAsync(scratch.Path));

    [Fact]
    public async Task No_route_or_metric_of_a_release_s_node_is_gone()
    {
        var paths = Recorded("node.txt")
            .Where(entry => entry.Line.StartsWith("route ", StringComparison.Ordinal))
            .Select(entry => entry.Line.Split(' ')[2])
            .Distinct();
        NothingIsGone("node.txt", await NodeSurface.ListAsync(scratch.Path, paths));
    }

    [Fact]
    public async Task No_metric_of_a_release_s_leases_is_gone() => NothingIsGone("app.txt", await AppSurface.ListAsync(scratch.Path));

    private static void NothingIsGone(string list, List<string> present)
    {
        var recorded = Recorded(list).ToList();
        Assert.NotEmpty(recorded);
        var gone = recorded
            .Where(entry => !present.Contains(entry.Line))
            .GroupBy(entry => entry.Line, entry => entry.Release)
            .Select(line => $"  {line.Key}  (in {string.Join(", ", line)})")
            .ToList();
        if (gone.Count > 0)
            Assert.Fail($"A release had the following, and this build does not. Restore it, see docs/internals/compatibility-gate.md.\n{string.Join('\n', gone)}");
    }

    private static IEnumerable<(string Release, string Line)> Recorded(string list) =>
        from release in Releases.All
        let file = Path.Combine(Releases.Folder, release, list)
        where File.Exists(file)
        from line in File.ReadLines(file)
        select (release, release == "aca5d01" && line.StartsWith("metric ", StringComparison.Ordinal) ? Renamed(line) : line);

    private static string Renamed(string line) => string.Join(' ', line.Split(' ').Select(word => RenamedAfterAca5d01.GetValueOrDefault(word, word)));
}
