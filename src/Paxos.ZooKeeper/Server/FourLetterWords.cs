using System.Globalization;
using System.Text;

namespace Paxos.ZooKeeper.Server;

/// <summary>Answers the four-letter words by which ZooKeeper's servers are monitored, with the text that monitoring tools expect.</summary>
internal sealed class FourLetterWords(ZooKeeperServer server, LocalTree local, ServerReport report)
{
    private static readonly HashSet<string> Known =
    [
        "conf", "cons", "crst", "dirs", "dump", "envi", "gtmk", "hash", "isro", "mntr", "ruok", "srst", "srvr", "stat", "stmk",
        "wchc", "wchp", "wchs",
    ];

    /// <summary>Returns a warning for each allowed word that does not exist.</summary>
    public static IEnumerable<string> WarningsOf(IEnumerable<string> allowed) => allowed
        .Where(word => word != "*" && !Known.Contains(word))
        .Select(word => $"The setting paxos.zookeeper.four-letter-words has '{word}', which is ignored. The words are {string.Join(", ", Known)}.");

    /// <summary>Returns true if the answer needs the number of eight bytes that follows the word.</summary>
    public bool NeedsArgument(string word) => word == "stmk" && IsAllowed(word);

    /// <summary>Null: the word is unknown.</summary>
    /// <param name="mask">The argument of "stmk".</param>
    public string? Answer(string word, long? mask)
    {
        if (!Known.Contains(word))
            return null;
        if (!IsAllowed(word))
            return $"{word} is not executed because it is not in the whitelist.\n";
        switch (word)
        {
            case "ruok":
                return "imok";
            case "isro":
                return server.Mode switch { ServingMode.Full => "rw", ServingMode.ReadOnly => "ro", _ => "null" };
            case "envi":
                return "Environment:\n" + Lines(ServerReport.Environs().Select(property => $"{property.Name}={property.Value}"));
            case "gtmk" or "stmk":
                if (mask is { } given)
                    report.TraceMask = given;
                return report.TraceMask.ToString(CultureInfo.InvariantCulture);
        }
        if (server.Mode == ServingMode.None)
            return AdminCommands.NotServing + "\n";
        switch (word)
        {
            case "dirs":
                return string.Format(CultureInfo.InvariantCulture, "datadir_size: {0}\nlogdir_size: {0}\n", report.CountDataBytes());
            case "hash":
                var (zxid, digest) = report.HashTree();
                return string.Create(CultureInfo.InvariantCulture, $"{zxid:x}: {digest}\n");
            default:
                lock (local.Gate)
                    return Report(word);
        }
    }

    private bool IsAllowed(string word) =>
        server.Options.Words.Contains("*") || server.Options.Words.Contains(word) || (word == "isro" && server.Options.ReadOnlyMode);

    private string Report(string word)
    {
        switch (word)
        {
            case "srvr":
                return $"{Version()}{Summary()}";
            case "stat":
                var clients = Lines(local.Connections.Values.Select(connection => Describe(connection) + ")"));
                return $"{Version()}Clients:\n{clients}\n{Summary()}";
            case "cons":
                return Lines(local.Connections.Values.Select(DescribeFully)) + "\n";
            case "mntr":
                return Lines(report.Metrics().Select(metric => $"zk_{metric.Name}\t{metric.Value}"));
            case "conf":
                return report.ConfigurationText() + Lines(["membership: ", .. server.Ensemble.Lines()]);
            case "dump":
                return Dump();
            case "wchs":
                var watches = local.Watches.Nodes.ToList();
                var (connections, paths) = (watches.DistinctBy(watch => watch.Connection).Count(), watches.DistinctBy(watch => watch.Path).Count());
                return string.Create(CultureInfo.InvariantCulture, $"{connections} connections watching {paths} paths\nTotal watches:{watches.Count}\n");
            case "wchc":
                return Grouped(local.Watches.Nodes.Select(watch => (IdOf(watch.Connection), watch.Path))) + "\n";
            case "wchp":
                return Grouped(local.Watches.Nodes.Select(watch => (watch.Path, IdOf(watch.Connection)))) + "\n";
            case "crst":
                foreach (var connection in local.Connections.Values)
                    connection.Counts.Reset();
                return "Connection stats reset.\n";
            case "srst":
                server.Counts.Reset();
                return "Server stats reset.\n";
            default:
                return "";
        }
    }

    private string Version() =>
        $"Zookeeper version: {ServerReport.Version}\n"
        + (server.Mode == ServingMode.ReadOnly ? "READ-ONLY mode; serving only read-only clients\n" : "");

    private string Summary() => string.Create(CultureInfo.InvariantCulture, $"""
        Latency min/avg/max: {server.Counts.MinMs}/{server.Counts.AverageMs}/{server.Counts.MaxMs}
        Received: {server.Counts.Received}
        Sent: {server.Counts.Sent}
        Connections: {local.Connections.Count}
        Outstanding: {report.Outstanding}
        Zxid: 0x{local.Zxid:x}
        Mode: {report.State}
        Node count: {report.Nodes}
        {Proposals()}
        """);

    private string Proposals() => report.State == "leader" && local.CommandBytes is var (last, min, max)
        ? string.Create(CultureInfo.InvariantCulture, $"Proposal sizes last/min/max: {last}/{min}/{max}\n")
        : "";

    private string Dump()
    {
        var sessions = local.Tree!.Sessions;
        var ephemerals = sessions
            .Select(session => (session.Id, Paths: local.Tree.Tree.EphemeralsOf(session.Id)))
            .Where(owned => owned.Paths.Count > 0)
            .ToList();
        var text = new StringBuilder();
        text.Append(CultureInfo.InvariantCulture, $"SessionTracker dump:\nGlobal Sessions({sessions.Count}):\n");
        foreach (var session in sessions)
            text.Append(CultureInfo.InvariantCulture, $"0x{session.Id:x}\t{session.TimeoutMs}ms\n");
        text.Append(CultureInfo.InvariantCulture, $"ephemeral nodes dump:\nSessions with Ephemerals ({ephemerals.Count}):\n");
        foreach (var (id, paths) in ephemerals)
            text.Append(CultureInfo.InvariantCulture, $"0x{id:x}:\n").Append(Lines(paths.Select(path => "\t" + path)));
        text.Append(CultureInfo.InvariantCulture, $"Connections dump:\nConnections Sets (1)/({local.Connections.Count}):\n");
        foreach (var connection in local.Connections.Values)
            text.Append(CultureInfo.InvariantCulture, $"\tip: /{connection.Address} sessionId: {IdOf(connection)}\n");
        return text.ToString();
    }

    // The number in brackets is Java's set of operations for which a connection is registered: 1 is reading.
    private static string Describe(Connection connection) => string.Create(CultureInfo.InvariantCulture,
        $" /{connection.Address}[1](queued={connection.Waiting},recved={connection.Counts.Received},sent={connection.Counts.Sent}");

    private static string DescribeFully(Connection connection)
    {
        var (counts, last) = (connection.Counts, connection.Counts.Last);
        return string.Create(CultureInfo.InvariantCulture,
            $"{Describe(connection)},sid={IdOf(connection)},lop={last.Request.Type},est={connection.OpenedAt.ToUnixTimeMilliseconds()},to={connection.TimeoutMs},"
            + $"lcxid=0x{last.Request.Xid:x},lzxid=0x{last.Zxid:x},lresp={last.AtMs},llat={last.AtMs - last.Request.ArrivedAtMs},"
            + $"minlat={counts.MinMs},avglat={(long)counts.AverageMs},maxlat={counts.MaxMs})");
    }

    private static string IdOf(Connection connection) => string.Create(CultureInfo.InvariantCulture, $"0x{connection.Session:x}");

    private static string Lines(IEnumerable<string> lines) => string.Concat(lines.Select(line => line + "\n"));

    private static string Grouped(IEnumerable<(string Key, string Item)> items) =>
        string.Concat(items.GroupBy(item => item.Key, item => "\t" + item.Item).Select(group => $"{group.Key}\n{Lines(group)}"));
}
