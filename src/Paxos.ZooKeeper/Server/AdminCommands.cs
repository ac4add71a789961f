using System.Globalization;
using System.Text.Json.Nodes;

namespace Paxos.ZooKeeper.Server;

/// <summary>Answers the commands of ZooKeeper's admin server. Most are four-letter words with a long name and an answer in JSON.</summary>
internal sealed class AdminCommands(ZooKeeperServer server, LocalTree local, ServerReport report)
{
    public const string NotServing = "This ZooKeeper instance is not currently serving requests";

    private static readonly Dictionary<string, string> Aliases = new()
    {
        ["conf"] = "configuration",
        ["config"] = "configuration",
        ["cons"] = "connections",
        ["crst"] = "connection_stat_reset",
        ["envi"] = "environment",
        ["env"] = "environment",
        ["gtmk"] = "get_trace_mask",
        ["icfg"] = "initial_configuration",
        ["isro"] = "is_read_only",
        ["lead"] = "leader",
        ["lsnp"] = "last_snapshot",
        ["mntr"] = "monitor",
        ["obsr"] = "observers",
        ["orst"] = "observer_connection_stat_reset",
        ["srst"] = "stat_reset",
        ["srvr"] = "server_stats",
        ["stat"] = "stats",
        ["stmk"] = "set_trace_mask",
        ["sysp"] = "system_properties",
        ["wchc"] = "watches",
        ["wchp"] = "watches_by_path",
        ["wchs"] = "watch_summary",
    };

    /// <summary>The names of all commands.</summary>
    public static readonly IReadOnlyList<string> Names =
    [
        "configuration", "connection_stat_reset", "connections", "dirs", "dump", "environment", "get_trace_mask", "hash",
        "initial_configuration", "is_read_only", "last_snapshot", "leader", "monitor", "observer_connection_stat_reset", "observers", "ruok",
        "server_stats", "set_trace_mask", "stat_reset", "stats", "system_properties", "voting_view", "watch_summary", "watches",
        "watches_by_path", "zabstate",
    ];

    /// <summary>Returns the answer to a command that does not exist, or cannot be answered now.</summary>
    public static JsonObject Failed(string command, string error) => new() { ["command"] = command, ["error"] = error };

    /// <param name="traceMask">The argument of set_trace_mask.</param>
    public JsonObject Answer(string name, string? traceMask)
    {
        var command = Aliases.GetValueOrDefault(name, name);
        if (!Names.Contains(command))
            return Failed(name, $"Unknown command: {name}");
        if (server.Mode == ServingMode.None && command is not ("ruok" or "environment" or "system_properties"))
            return Failed(command, NotServing);
        switch (command)
        {
            case "dirs":
                var bytes = report.CountDataBytes();
                return Done(command, [("datadir_size", bytes), ("logdir_size", bytes)]);
            case "hash":
                var (zxid, digest) = report.HashTree();
                return Done(command, [("digests", new JsonArray(new JsonObject { ["zxid"] = zxid, ["digest"] = digest }))]);
            case "set_trace_mask":
                if (!long.TryParse(traceMask, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var mask))
                    return Failed(command, $"setTraceMask requires long traceMask argument{(traceMask is null ? "" : $", got {traceMask}")}");
                report.TraceMask = mask;
                return Done(command, [("tracemask", mask)]);
            default:
                lock (local.Gate)
                    return Done(command, Fields(command));
        }
    }

    private static JsonObject Done(string command, IEnumerable<(string Name, JsonNode? Value)> fields) =>
        new(fields.Select(field => KeyValuePair.Create(field.Name, field.Value))) { ["command"] = command, ["error"] = null };

    private IEnumerable<(string Name, JsonNode? Value)> Fields(string command)
    {
        var tree = local.Tree!;
        switch (command)
        {
            case "configuration":
                return report.Configuration().Select(setting => (SnakeCase(setting.Name), (JsonNode?)setting.Value));
            case "connections":
                return [("connections", Connections(useTls: false)), ("secure_connections", Connections(useTls: true))];
            case "connection_stat_reset":
                foreach (var connection in local.Connections.Values)
                    connection.Counts.Reset();
                return [];
            case "stat_reset":
                server.Counts.Reset();
                return [];
            case "dump":
                return
                [
                    ("session_id_to_ephemeral_paths", Grouped(tree.Sessions.SelectMany(
                        session => tree.Tree.EphemeralsOf(session.Id).Select(path => (Text(session.Id), JsonValue.Create(path)))))),
                ];
            case "environment" or "system_properties":
                return ServerReport.Environs().Select(property => (property.Name, (JsonNode?)property.Value));
            case "get_trace_mask":
                return [("tracemask", report.TraceMask)];
            case "initial_configuration":
                return [("initial_configuration", report.ConfigurationText())];
            case "is_read_only":
                return [("read_only", server.Mode == ServingMode.ReadOnly)];
            case "last_snapshot":
                return tree.LastSnapshot is { } last
                    ? [("zxid", last.Zxid.ToString("x", CultureInfo.InvariantCulture)), ("timestamp", last.At.ToUnixTimeSeconds())]
                    : [("zxid", "-1"), ("timestamp", -1)];
            case "leader":
                return [("is_leader", report.State is "leader" or "standalone")];
            case "monitor":
                return report.Metrics().Select(metric => (metric.Name, (JsonNode?)metric.Value));
            case "observers":
                return [("synced_observers", server.Ensemble.Synced.Observers), ("observers", new JsonArray())];
            case "server_stats":
                return Stats();
            case "stats":
                return [.. Stats(), .. Fields("connections")];
            case "voting_view":
                return [("current_config", new JsonArray([.. tree.Members.Select(line => JsonValue.Create(line))]))];
            case "watch_summary":
                var watches = local.Watches.Nodes.ToList();
                return
                [
                    ("num_connections", watches.DistinctBy(watch => watch.Connection).Count()),
                    ("num_paths", watches.DistinctBy(watch => watch.Path).Count()),
                    ("num_total_watches", watches.Count),
                ];
            case "watches":
                var bySession = local.Watches.Nodes.Select(watch => (Text(watch.Connection.Session), JsonValue.Create(watch.Path)));
                return [("session_id_to_watched_paths", Grouped(bySession))];
            case "watches_by_path":
                var byPath = local.Watches.Nodes.Select(watch => (watch.Path, JsonValue.Create(watch.Connection.Session)));
                return [("path_to_session_ids", Grouped(byPath))];
            case "zabstate":
                return
                [
                    ("myid", server.Ensemble.Number),
                    ("is_leader", report.State == "leader"),
                    ("voting", !server.Ensemble.IsObserver),
                    ("last_zxid", string.Create(CultureInfo.InvariantCulture, $"0x{local.Zxid:x}")),
                    ("zabstate", server.Mode == ServingMode.Full ? "broadcast" : "election"),
                ];
            default:
                return [];
        }
    }

    private (string Name, JsonNode? Value)[] Stats() =>
    [
        ("version", ServerReport.Version),
        ("read_only", server.Mode == ServingMode.ReadOnly),
        ("server_stats", new JsonObject
        {
            ["packets_sent"] = server.Counts.Sent,
            ["packets_received"] = server.Counts.Received,
            ["server_state"] = report.State,
            ["outstanding_requests"] = report.Outstanding,
            ["min_latency"] = server.Counts.MinMs,
            ["avg_latency"] = server.Counts.AverageMs,
            ["max_latency"] = server.Counts.MaxMs,
            ["last_processed_zxid"] = local.Zxid,
            ["num_alive_client_connections"] = local.Connections.Count,
        }),
        ("node_count", report.Nodes),
    ];

    private JsonArray Connections(bool useTls) =>
        new([.. local.Connections.Values.Where(connection => connection.UsesTls == useTls).Select(Describe)]);

    private static JsonObject Describe(Connection connection) => new()
    {
        ["remote_socket_address"] = connection.Address.ToString(),
        ["outstanding_requests"] = connection.Waiting,
        ["packets_received"] = connection.Counts.Received,
        ["packets_sent"] = connection.Counts.Sent,
        ["session_id"] = connection.Session,
        ["session_timeout"] = connection.TimeoutMs,
        ["established"] = connection.OpenedAt.ToUnixTimeMilliseconds(),
        ["min_latency"] = connection.Counts.MinMs,
        ["avg_latency"] = connection.Counts.AverageMs,
        ["max_latency"] = connection.Counts.MaxMs,
    };

    private static JsonObject Grouped<T>(IEnumerable<(string Key, T Item)> items)
        where T : JsonNode? =>
        new(items
            .GroupBy(item => item.Key, item => item.Item)
            .Select(group => KeyValuePair.Create(group.Key, (JsonNode?)new JsonArray([.. group]))));

    private static string Text(long id) => id.ToString(CultureInfo.InvariantCulture);

    // "tickTime" is "tick_time" here.
    private static string SnakeCase(string name) =>
        string.Concat(name.Select(letter => char.IsUpper(letter) ? "_" + char.ToLowerInvariant(letter) : letter.ToString()));
}
