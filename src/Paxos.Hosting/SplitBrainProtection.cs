using Akka.Actor;
using Akka.Cluster.SBR;
using Akka.Configuration;
using Akka.Event;
using Akka.Hosting;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Settings;
using Paxos.Coordination;
using Paxos.Remoting;

namespace Paxos.Hosting;

/// <summary>Configures Akka.Cluster to use the leases of Paxos, and refuses overrides of the app that are unsafe.</summary>
internal static class SplitBrainProtection
{
    private const string Lease = PaxosLease.ConfigPath;
    private const string Resolver = "akka.cluster.split-brain-resolver";
    private const string Singleton = "akka.cluster.singleton";
    private const string Sharding = "akka.cluster.sharding";

    // Its section copies Akka's defaults for sharding, and not the values in force.
    private const string Daemons = "akka.cluster.sharded-daemon-process.sharding";
    private const string Provider = "akka.cluster.downing-provider-class";
    private const string Terminate = "akka.coordinated-shutdown.terminate-actor-system";
    private const string QuarantineExit = "paxos.quarantine.exit";

    // A lease must outlast a failover of Paxos with a slow disk.
    private static readonly TimeSpan ShortestLease = TimeSpan.FromSeconds(3);

    private static readonly string[] LeaseTimes = ["heartbeat-timeout", "heartbeat-interval", "lease-operation-timeout"];

    private static readonly Setting[] Safe =
    [
        new(Provider, $"{typeof(SplitBrainResolverProvider)}, Akka.Cluster"),
        new($"{Resolver}.active-strategy", SplitBrainResolverSettings.LeaseMajorityName),
        new($"{Resolver}.lease-majority.lease-implementation", Lease),
        // If a second node is lost before the decision, stable-after begins anew. Akka's default would then shut down all nodes.
        new($"{Resolver}.down-all-when-unstable", "40s"),
        new($"{Singleton}.use-lease", Lease, Default: ""),
        new($"{Sharding}.use-lease", Lease, Default: ""),
        new($"{Daemons}.use-lease", Lease, Default: ""),
        new(QuarantineExit, "on"),
    ];

    private static readonly Setting[] Quick =
    [
        new($"{Lease}.heartbeat-timeout", "3s", Default: "15s"),
        new($"{Lease}.heartbeat-interval", "600ms", Default: "3s"),
        new($"{Lease}.lease-operation-timeout", "3s", Default: "5s"),
        new($"{Singleton}.lease-retry-interval", "1s", Default: "5s"),
        new($"{Sharding}.lease-retry-interval", "1s", Default: "5s"),
        new($"{Daemons}.lease-retry-interval", "1s", Default: "5s"),
        new("akka.cluster.failure-detector.heartbeat-interval", "500ms"),
        new("akka.cluster.failure-detector.acceptable-heartbeat-pause", "2s"),
        // No margin is needed, because a singleton or a shard starts on another node only when it gets the lease.
        new("akka.cluster.down-removal-margin", "1ms"),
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
        builder.AddHocon(string.Join('\n', lines), HoconAddMode.Prepend);
        return StartChecks.Add(builder, Refuse).AddStartup((system, _) => Warn(system));
    }

    /// <summary>Returns the settings that let both sides of a partition, or two copies of an actor, run.</summary>
    public static IEnumerable<string> Mistakes(Config config) =>
        [.. WithoutUnit(config), .. OfResolver(config), .. WithoutLease(config), .. OfRemovedNodes(config)];

    /// <summary>
    /// Returns the settings that are safe, but may stop more than a failure requires. The lease itself compares its timeout with
    /// <c>stable-after</c>.
    /// </summary>
    public static IEnumerable<string> Warnings(Config config)
    {
        var resolver = new SplitBrainResolverSettings(config);
        if (resolver.DowningStrategy == SplitBrainResolverSettings.DownAllName)
            yield return "The app has chosen down-all, so all nodes exit if one is unreachable. Remove that choice to use a lease.";
        if (resolver.DownAllWhenUnstable > TimeSpan.Zero && resolver.DownAllWhenUnstable <= resolver.DowningStableAfter)
        {
            yield return $"{Resolver}.down-all-when-unstable is not above stable-after, so all nodes may exit if two are lost in a row. "
                + "Set it to twice stable-after.";
        }
        foreach (var section in OwnLeases(config))
        {
            if (config.GetTimeSpan($"{section}.heartbeat-timeout", ShortestLease) < ShortestLease)
                yield return $"{section}.heartbeat-timeout is below 3 s, so a failover of Paxos may stop singletons and shards. Raise it.";
            if (config.GetTimeSpan($"{section}.lease-operation-timeout", ShortestLease) < ShortestLease)
                yield return $"{section}.lease-operation-timeout is below 3 s, so a failover of Paxos may shut down all nodes. Raise it.";
        }
        if (IsOff(config, QuarantineExit))
            yield return $"{QuarantineExit} is off, so a node that Akka.Cluster has removed may keep running without its vote. Turn it on.";
    }

    // Akka.NET would take these for milliseconds.
    private static IEnumerable<string> WithoutUnit(Config config) => Quick.Select(setting => setting.Path)
        .Append($"{Resolver}.lease-majority.acquire-lease-delay-for-minority")
        .Union(OwnLeases(config).SelectMany(_ => LeaseTimes, (section, time) => $"{section}.{time}"))
        .Select(setting => DurationMistake.WithoutUnit(setting, config.GetString(setting)))
        .OfType<string>();

    private static IEnumerable<string> OfResolver(Config config)
    {
        var resolver = new SplitBrainResolverSettings(config);
        if (!typeof(SplitBrainResolverProvider).IsAssignableFrom(Type.GetType(config.GetString(Provider, ""))))
        {
            yield return $"The app has set {Provider} to '{config.GetString(Provider)}', so the resolver does not run, and both sides of a "
                + "partition may survive. Remove that setting.";
        }
        if (resolver.DowningStrategy is not (SplitBrainResolverSettings.LeaseMajorityName or SplitBrainResolverSettings.DownAllName))
        {
            yield return $"The app has chosen {resolver.DowningStrategy}, so the resolver uses no lease, and both sides of a partition may "
                + $"survive. Remove SplitBrainResolver from ClusterOptions, or {Resolver}.active-strategy from the HOCON.";
        }
        else if (resolver.DowningStrategy == SplitBrainResolverSettings.LeaseMajorityName
            && resolver.LeaseMajoritySettings is var lease && lease.ReleaseAfter <= lease.AcquireLeaseDelayForMinority)
        {
            yield return $"{Resolver}.lease-majority.release-after is not above acquire-lease-delay-for-minority, so both sides of a "
                + "partition may get the lease in turn. Raise it.";
        }
    }

    private static IEnumerable<string> WithoutLease(Config config) =>
        from section in LeaseUsers(config)
        where config.GetString($"{section}.use-lease", "") is ""
        select $"{section}.use-lease is empty, so an actor may run twice. Set it to \"{Lease}\".";

    private static IEnumerable<string> OfRemovedNodes(Config config) =>
        from setting in (string[])["akka.cluster.run-coordinated-shutdown-when-down", Terminate]
        where IsOff(config, setting) && !(setting == Terminate && config.GetBoolean("akka.coordinated-shutdown.exit-clr"))
        select $"{setting} is off, so the side that has lost a partition may keep running. Turn it on.";

    // The coordinator of the shards is a singleton, whose section the app may choose.
    private static IEnumerable<string> LeaseUsers(Config config) => ((string[])[Singleton, Sharding, Daemons])
        .Union(((string[])[Sharding, Daemons]).Select(each => config.GetString($"{each}.coordinator-singleton", Singleton)));

    // Returns the sections of the leases in use that Paxos keeps.
    private static IEnumerable<string> OwnLeases(Config config) => LeaseUsers(config)
        .Select(section => config.GetString($"{section}.use-lease", ""))
        .Union([config.GetString($"{Resolver}.lease-majority.lease-implementation", "")])
        .Where(section => section is not "" && Type.GetType(config.GetString($"{section}.lease-class", "")) == typeof(PaxosLease));

    private static bool IsOff(Config config, string setting) => SettingText.Flag(config.GetString(setting, "on")) == false;

    private static void Refuse(ActorSystem system)
    {
        if (system.Settings.HasCluster && Mistakes(system.Settings.Config).ToList() is [_, ..] mistakes)
            throw new PaxosConfigurationException($"WithPaxosSplitBrainProtection cannot protect this app. {string.Join('\n', mistakes)}");
    }

    private static void Warn(ActorSystem system)
    {
        // Without Paxos, the resolver would shut down all nodes at the first failure.
        if (PaxosByRole.CallerIn(system) is null || !system.Settings.HasCluster)
            throw new PaxosConfigurationException("WithPaxosSplitBrainProtection needs WithClustering, and WithPaxos or WithPaxosClient.");
        foreach (var warning in Warnings(system.Settings.Config))
            system.Log.Warning("{0}", warning);
    }

    /// <param name="Default">The value that <c>WithClustering</c> or <c>WithPaxos</c> may have added. It is overridden.</param>
    private sealed record Setting(string Path, string Value, string? Default = null);
}
