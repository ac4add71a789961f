using System.Globalization;
using Paxos.Actors.Leases;

namespace Paxos.Cli.Client;

/// <summary>
/// Prints the status of the nodes as a table with a line for each group, and their problems below. The group of the leases has a line only if
/// it does not work. Nodes that serve ZooKeeper's clients have a second table.
/// </summary>
internal static class StatusTable
{
    private static readonly string[] Heading = ["NODE", "STATE", "QUORUM", "GROUP", "LEADER", "BALLOT/TERM", "CHOSEN", "APPLIED", "TRIMMED", "LAG", "JOURNAL", "HEARD", "ADDRESS", "HTTP"];
    private static readonly string[] ZooKeeperHeading = ["NODE", "ZOOKEEPER", "CLIENTS", "WATCHES", "SESSIONS", "ZNODES"];

    public static IEnumerable<string> Render(IReadOnlyList<EndpointStatus> all)
    {
        foreach (var line in Align([Heading, .. all.SelectMany(Rows)]))
            yield return line;
        foreach (var endpoint in all)
        {
            foreach (var group in endpoint.Status?.Groups ?? [])
            {
                if (group.Reason is { } fault && fault != endpoint.Status!.StorageTrouble())
                    yield return $"{endpoint.Status!.Node}: {fault}";
            }
            if ((endpoint.Problem ?? endpoint.Status?.Reason) is { } why)
                yield return $"{endpoint.Status?.Node ?? endpoint.Endpoint}: {why}";
            foreach (var notice in endpoint.Status?.Notices ?? [])
                yield return $"{endpoint.Status!.Node}: {notice}";
            // The reason of a node that is not running already names the nodes that it waits for.
            if (endpoint.Status is not { Reason: null } status)
                continue;
            foreach (var peer in status.Peers.Where(peer => peer.Problem is not null))
                yield return $"{status.Node}: does not hear {peer.Id} at {peer.Problem}";
        }
        var preferences = all.Select(endpoint => endpoint.Status).OfType<StatusDocument>()
            .ToLookup(status => string.Join(", ", status.PreferredLeaders ?? []), status => status.Node);
        foreach (var nodes in preferences.Where(nodes => nodes.Key is not ""))
        {
            var whose = preferences.Count > 1 ? $" (only in the settings of {string.Join(", ", nodes)})" : "";
            yield return $"Preferred leaders: {nodes.Key}{whose}";
        }
        foreach (var line in HealingText.Of(HealingText.SourceIn(all), maxChanges: 1))
            yield return line;
        var servers = all
            .Where(endpoint => endpoint.Status?.ZooKeeper is not null)
            .Select(endpoint => ZooKeeper(endpoint.Status!.Node, endpoint.Status.ZooKeeper!))
            .ToList();
        if (servers.Count == 0)
            yield break;
        yield return "";
        foreach (var line in Align([ZooKeeperHeading, .. servers]))
            yield return line;
    }

    /// <summary>Pads the cells, so that the columns are aligned.</summary>
    public static IEnumerable<string> Align(List<string[]> rows)
    {
        var widths = rows[0].Select((_, column) => rows.Max(row => row[column].Length)).ToArray();
        return rows.Select(row => string.Join("  ", row.Select((cell, column) => cell.PadRight(widths[column]))).TrimEnd());
    }

    private static string[] ZooKeeper(string node, ZooKeeperDocument server) => server.IsServing
        ? [node, server.Address, $"{server.Clients}", $"{server.Watches}", $"{server.Sessions}", $"{server.Znodes}"]
        : [node, $"{server.Address} (no leader)", $"{server.Clients}", "-", "-", "-"];

    private static IEnumerable<string[]> Rows(EndpointStatus endpoint)
    {
        yield return First(endpoint);
        // The first line has the state of the node, so the first group needs a line of its own to show that it has stopped.
        var groups = endpoint.Status?.Groups.Where((group, index) => group.Stopped || (index > 0 && !IsWorkingLeases(group)));
        foreach (var group in groups ?? [])
            yield return ["", group.Stopped ? "stopped" : "", group.QuorumConnected ? "heard" : "not heard", .. Log(group), "", "", ""];
    }

    private static bool IsWorkingLeases(GroupDocument group) =>
        group is { Group: LeaseGroup.Name, Leader: not null, QuorumConnected: true, Reason: null };

    private static string[] First(EndpointStatus endpoint)
    {
        if (endpoint.Status is not { } status)
            return ["?", endpoint.IsRefused ? "refused" : "unreachable", .. Enumerable.Repeat("-", Heading.Length - 3), endpoint.Endpoint];
        var members = status.Groups.SelectMany(group => group.Configuration.Voters.Concat(group.Configuration.Learners));
        return
        [
            status.Node,
            status.State,
            .. status.Groups is [var group, ..] ? (string[])[group.QuorumConnected ? "heard" : "not heard", .. Log(group)] : [.. Enumerable.Repeat("-", 9)],
            status.Peers.Count == 0 ? "-" : string.Join(", ", status.Peers.Select(Heard)),
            members.FirstOrDefault(member => member.Id == status.Node)?.Address ?? "-",
            endpoint.Endpoint,
        ];
    }

    private static string[] Log(GroupDocument group) =>
    [
        group.Group,
        group.Leader ?? "-",
        group.Term is { } term ? $"{term}" : group.Ballot.Value is { } ballot ? $"{ballot.Round}.{ballot.Node}" : "-",
        $"{group.Chosen}",
        $"{group.Applied}",
        $"{group.Trimmed}",
        group.Lags.Count == 0 ? "-" : string.Join(", ", group.Lags.OrderBy(lag => lag.Key, StringComparer.Ordinal).Select(lag => $"{lag.Key} {lag.Value}")),
        group.JournalBytes is { } bytes ? string.Create(CultureInfo.InvariantCulture, $"{bytes / 1e6:F1} MB") : "-",
    ];

    private static string Heard(PeerDocument peer) => peer.HeardMsAgo switch
    {
        null => $"{peer.Id} never",
        < 10_000 => string.Create(CultureInfo.InvariantCulture, $"{peer.Id} {peer.HeardMsAgo} ms ago"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{peer.Id} {peer.HeardMsAgo / 1000} s ago"),
    };
}
