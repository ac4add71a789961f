using System.Diagnostics;
using System.IO.Hashing;
using System.Runtime.InteropServices;
using System.Text.Json.Nodes;
using Paxos.Remoting.Sockets;
using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Server;

/// <summary>
/// The figures that both the four-letter words and the admin commands report. Its members need <see cref="TreeObserver.Gate"/>, except
/// those that say otherwise.
/// </summary>
internal sealed class ServerReport(ZooKeeperServer server, LocalTree local)
{
    // Clients and monitoring tools read the numbers at the beginning, and decide by them what they can use.
    public static readonly string Version = $"3.8.0-paxos, built on {RuntimeInformation.FrameworkDescription}";

    private const long DefaultTraceMask = 306;

    private readonly long startedAt = server.NowMs;

    /// <summary>The number that stmk sets and gtmk returns. This server writes no traces. Any thread may use the property.</summary>
    public long TraceMask { get; set; } = DefaultTraceMask;

    public string State =>
        server.Mode == ServingMode.ReadOnly ? "read-only"
        : server.Ensemble.Voters == 1 ? "standalone"
        : server.Ensemble.IsLeader ? "leader"
        : server.Ensemble.IsObserver ? "observer"
        : "follower";

    /// <summary>Like Apache's server, counts the root twice.</summary>
    public int Nodes => (local.Tree?.Tree.Count ?? 0) + 1;

    public int Outstanding => local.Connections.Values.Sum(connection => connection.Waiting);

    /// <summary>Returns the size of all files of this node. Do not hold the gate, because the log would wait for the disk.</summary>
    public long CountDataBytes() => server.DataDirectory is { Exists: true } directory
        ? directory.EnumerateFiles("*", new EnumerationOptions { RecurseSubdirectories = true }).Sum(file => file.Exists ? file.Length : 0)
        : 0;

    /// <summary>
    /// Returns a hash of all znodes. It is the same on all servers with the same zxid. Do not hold the gate, because this reads the whole
    /// tree.
    /// </summary>
    public (long Zxid, long Digest) HashTree()
    {
        long zxid, digest = 0;
        IEnumerable<ZNode> nodes;
        lock (local.Gate)
            (zxid, nodes) = (local.Zxid, local.Tree!.Tree.Freeze());
        var encoded = new RecordWriter();
        foreach (var node in nodes)
        {
            encoded.Clear();
            node.Write(encoded);
            // The hashes are added, because each server may list the znodes in another order.
            digest = unchecked(digest + (long)XxHash3.HashToUInt64(encoded.Written.Span));
        }
        return (zxid, digest);
    }

    /// <summary>The environment of this process, with the names that Java's properties have.</summary>
    public static IEnumerable<(string Name, string Value)> Environs()
    {
        yield return ("zookeeper.version", Version);
        yield return ("host.name", Environment.MachineName);
        yield return ("java.version", "none");
        yield return ("os.name", RuntimeInformation.OSDescription);
        yield return ("os.arch", RuntimeInformation.OSArchitecture.ToString());
        yield return ("user.name", Environment.UserName);
        yield return ("user.dir", Environment.CurrentDirectory);
    }

    public IEnumerable<(string Name, JsonValue Value)> Configuration()
    {
        var tickMs = (int)server.Options.Tick.TotalMilliseconds;
        yield return ("clientPort", JsonValue.Create(server.Address?.Port ?? -1));
        if (server.SecureAddress is { Port: var securePort })
            yield return ("secureClientPort", JsonValue.Create(securePort));
        yield return ("tickTime", JsonValue.Create(tickMs));
        yield return ("maxClientCnxns", JsonValue.Create(server.Options.MaxConnectionsPerAddress));
        yield return ("minSessionTimeout", JsonValue.Create(server.Options.SessionTimeoutsMs.Min));
        yield return ("maxSessionTimeout", JsonValue.Create(server.Options.SessionTimeoutsMs.Max));
        yield return ("serverId", JsonValue.Create(server.Ensemble.Number));
    }

    /// <summary>The settings as lines of zoo.cfg.</summary>
    public string ConfigurationText() => string.Concat(Configuration().Select(setting => $"{setting.Name}={setting.Value}\n"));

    /// <summary>The metrics of "mntr", without the "zk_" before the names.</summary>
    public IEnumerable<(string Name, JsonValue Value)> Metrics()
    {
        var (counts, state, ensemble) = (server.Counts, State, server.Ensemble);
        yield return ("version", JsonValue.Create(Version));
        yield return ("server_state", JsonValue.Create(state));
        yield return ("ephemerals_count", JsonValue.Create(local.Tree?.Tree.EphemeralCount ?? 0));
        yield return ("min_latency", JsonValue.Create(counts.MinMs));
        yield return ("avg_latency", JsonValue.Create(counts.AverageMs));
        yield return ("max_latency", JsonValue.Create(counts.MaxMs));
        yield return ("num_alive_connections", JsonValue.Create(local.Connections.Count));
        yield return ("outstanding_requests", JsonValue.Create(Outstanding));
        yield return ("packets_received", JsonValue.Create(counts.Received));
        yield return ("packets_sent", JsonValue.Create(counts.Sent));
        yield return ("znode_count", JsonValue.Create(Nodes));
        yield return ("watch_count", JsonValue.Create(local.Watches.Count));
        yield return ("approximate_data_size", JsonValue.Create(local.Tree?.Tree.DataSize ?? 0));
        yield return ("global_sessions", JsonValue.Create(local.Tree?.Sessions.Count ?? 0));
        yield return ("uptime", JsonValue.Create(server.NowMs - startedAt));
        using (var process = Process.GetCurrentProcess())
            yield return ("open_file_descriptor_count", JsonValue.Create(process.HandleCount));
        yield return ("max_file_descriptor_count", JsonValue.Create(DescriptorGuard.Limit));
        if (ensemble.Voters > 1)
            yield return ("quorum_size", JsonValue.Create(ensemble.Voters));
        if (state != "leader")
            yield break;
        var (followers, observers) = ensemble.Synced;
        yield return ("learners", JsonValue.Create(followers + observers));
        yield return ("synced_followers", JsonValue.Create(followers));
        yield return ("synced_observers", JsonValue.Create(observers));
        yield return ("pending_syncs", JsonValue.Create(0));
    }
}
