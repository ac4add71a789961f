using Akka.Actor;
using Akka.Cluster.SBR;
using Akka.Configuration;
using Akka.Event;
using Akka.Hosting;
using Paxos.Actors.Exceptions;
using Paxos.Coordination;

namespace Paxos.Hosting;

/// <summary>Configures Akka.Cluster to use the leases of Paxos, and warns if the app's overrides are unsafe.</summary>
internal static class SplitBrainProtection
{
    private const string Lease = PaxosLease.ConfigPath;
    private const string Resolver = "akka.cluster.split-brain-resolver";
    private const string Singleton = "akka.cluster.singleton";
    private const string Sharding = "akka.cluster.sharding";
    private const string RemovalMargin = "akka.cluster.down-removal-margin";

    // A lease must outlast a failover of Paxos with a slow disk.
    private static readonly TimeSpan ShortestLease = TimeSpan.FromSeconds(3);

    private static readonly Setting[] Safe =
    [
        new("akka.cluster.downing-provider-class", $"{typeof(SplitBrainResolverProvider)}, Akka.Cluster"),
        new($"{Resolver}.active-strategy", SplitBrainResolverSettings.LeaseMajorityName),
        new($"{Resolver}.lease-majority.lease-implementation", Lease),
        // If a second node is lost before the decision, stable-after begins anew. Akka's default would then shut down all nodes.
        new($"{Resolver}.down-all-when-unstable", "40s"),
        new($"{Singleton}.use-lease", Lease, Default: ""),
        new($"{Sharding}.use-lease", Lease, Default: ""),
        new("paxos.quarantine.exit", "on"),
    ];

    private static readonly Setting[] Quick =
    [
        new($"{Lease}.heartbeat-timeout", "3s", Default: "15s"),
        new($"{Lease}.heartbeat-interval", "600ms", Default: "3s"),
        new($"{Lease}.lease-operation-timeout", "3s", Default: "5s"),
        new($"{Singleton}.lease-retry-interval", "1s", Default: "5s"),
        new($"{Sharding}.lease-retry-interval", "1s", Default: "5s"),
        new("akka.cluster.failure-detector.heartbeat-interval", "500ms"),
        new("akka.cluster.failure-detector.acceptable-heartbeat-pause", "2s"),
        // No margin is needed, because a singleton or a shard starts on another node only when it gets the lease.
        new(RemovalMargin, "1ms"),
        new($"{Resolver}.stable-after", "4s"),
        new($"{Resolver}.down-all-when-unstable", "20s"),
        // While one node keeps the lease after a decision, no other node can decide, not even on the same side.
        new($"{Resolver}.lease-majority.release-after", "4s"),
    ];

    public static AkkaConfigurationBuilder Add(AkkaConfigurationBuilder builder, bool isQuick)
    {
        var before = builder.WithPaxosLease().Configuration.Value;
        var lines = (isQuick ? Quick.UnionBy(Safe, setting => setting.Path) : Safe)
            .Where(setting => !before.HasPath(setting.Path) || before.GetString(setting.Path) == setting.Default)
            .Select(setting => $"{setting.Path} = \"{setting.Value}\"");
        return builder.AddHocon(string.Join('\n', lines), HoconAddMode.Prepend).AddStartup((system, _) => Check(system));
    }

    /// <summary>Returns the settings that are unsafe together. The lease itself compares its timeout with <c>stable-after</c>.</summary>
    public static IEnumerable<string> Warnings(Config config)
    {
        var resolver = new SplitBrainResolverSettings(config);
        if (resolver.DowningStrategy != SplitBrainResolverSettings.LeaseMajorityName)
            yield return $"The app has chosen {resolver.DowningStrategy}, so the resolver uses no lease. Remove that choice to use one.";
        if (resolver.DownAllWhenUnstable > TimeSpan.Zero && resolver.DownAllWhenUnstable <= resolver.DowningStableAfter)
        {
            yield return $"{Resolver}.down-all-when-unstable is not above stable-after, so all nodes may exit if two are lost in a row. "
                + "Set it to twice stable-after.";
        }
        var timeout = config.GetTimeSpan($"{Lease}.heartbeat-timeout");
        if (timeout < ShortestLease)
            yield return $"{Lease}.heartbeat-timeout is below 3 s, so a failover of Paxos may stop all singletons and shards. Raise it.";
        if (config.GetTimeSpan($"{Lease}.lease-operation-timeout") < ShortestLease)
            yield return $"{Lease}.lease-operation-timeout is below 3 s, so a failover of Paxos may shut down all nodes. Raise it.";
        var hasMargin = config.GetString(RemovalMargin).ToLowerInvariant() is "off" or "false" or "no"
            || config.GetTimeSpan(RemovalMargin) >= resolver.DowningStableAfter;
        foreach (var section in ((string[])[Singleton, Sharding]).Where(each => !hasMargin && config.GetString($"{each}.use-lease") is ""))
            yield return $"{RemovalMargin} is below stable-after, and {section}.use-lease is empty, so an actor may run twice.";
    }

    private static void Check(ActorSystem system)
    {
        // Without Paxos, the resolver would shut down all nodes at the first failure.
        if (RegisteredGateway.PaxosOf(system) is null || !system.Settings.HasCluster)
            throw new PaxosConfigurationException("WithPaxosSplitBrainProtection needs WithClustering, and WithPaxos or WithPaxosClient.");
        foreach (var warning in Warnings(system.Settings.Config))
            system.Log.Warning("{0}", warning);
    }

    /// <param name="Default">The value that <c>WithClustering</c> or <c>WithPaxos</c> may have added. It is overridden.</param>
    private sealed record Setting(string Path, string Value, string? Default = null);
}
