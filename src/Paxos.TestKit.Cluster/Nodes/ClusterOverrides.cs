using Akka.Configuration;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.AkkaCluster.Nodes;

/// <summary>Replaces those settings of Akka.Remote, Akka.Cluster and Akka.Persistence that tie an app to real machines.</summary>
internal static class ClusterOverrides
{
    private static readonly string[] Dispatchers =
    [
        "akka.remote.default-remote-dispatcher",
        "akka.remote.backoff-remote-dispatcher",
        "akka.cluster.distributed-data.durable.pinned-store",
    ];

    public static Config For(Config settings)
    {
        var isCluster = settings.GetString("akka.actor.provider") == "cluster";
        return ConfigurationFactory.ParseString($"""
            akka.actor.provider = {(isCluster ? "cluster" : "remote")}
            akka.remote.enabled-transports = ["akka.remote.virtual"]
            akka.remote.virtual.transport-class = {VirtualSettings.NameOf(typeof(VirtualTransport))}
            akka.remote.virtual.applied-adapters = []
            akka.remote.dot-netty.tcp.hostname = "127.0.0.1"
            akka.remote.dot-netty.tcp.enable-ssl = off
            akka.cluster.seed-nodes = []
            akka.cluster.distributed-data.durable.store-actor-class = {VirtualSettings.NameOf(typeof(DurableKeys))}
            akka.cluster.sharding.distributed-data.durable.store-actor-class = {VirtualSettings.NameOf(typeof(DurableKeys))}
            akka.coordinated-shutdown.exit-clr = off
            {string.Join('\n', Dispatchers.Select(VirtualSettings.OnLoop))}
            {Plugins(settings, "akka.persistence.journal", typeof(SharedJournal), "journal-plugin-id")}
            {Plugins(settings, "akka.persistence.snapshot-store", typeof(SharedSnapshots), "snapshot-plugin-id")}
            """);
    }

    // Each plugin keeps its section, so that its event adapters and the ids that the app's actors name still work. Its circuit breaker
    // stays closed, because an outage would otherwise go on for up to a minute after its end.
    private static string Plugins(Config settings, string path, Type replacement, string settingOfSharding)
    {
        var own = settings.GetValue(path)?.GetObject()?.Items.Where(item => item.Value.GetObject()?.Items.ContainsKey("class") == true);
        var named = ((string[])[$"{path}.plugin", $"akka.cluster.sharding.{settingOfSharding}"])
            .Select(setting => settings.GetString(setting, ""))
            .Where(plugin => plugin is not "" && !plugin.StartsWith("paxos.", StringComparison.Ordinal));
        var sections = (own?.Select(item => item.Key) ?? []).Union(["inmem", "local"]).Select(plugin => $"{path}.\"{plugin}\"");
        return string.Join('\n', sections.Concat(named).Select(section => $"""
            {section}.class = {VirtualSettings.NameOf(replacement)}
            {section}.circuit-breaker.call-timeout = infinite
            {section}.circuit-breaker.max-failures = {int.MaxValue}
            """));
    }
}
