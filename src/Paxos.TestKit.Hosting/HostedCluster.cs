using Microsoft.Extensions.Hosting;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Hosting;

/// <summary>Runs an app with Akka.Hosting in a <see cref="SimulatedCluster"/>.</summary>
public static class HostedCluster
{
    /// <summary>Starts the app on the nodes "a", "b", "c" and so on, and waits until they are ready and their services run.</summary>
    /// <remarks>It also returns if the app waits for registers of its configuration. Write them, and await <c>ReadyAsync</c>.</remarks>
    /// <param name="configure">
    /// Registers the app's services, with <c>AddAkka</c> and <c>WithPaxos</c>, and then any fakes. It is called for each start of a node,
    /// whose name is in the configuration as <c>Paxos:Node</c>. The kit replaces the <see cref="TimeProvider"/>, and the app's settings for
    /// the members, the data directory, the journal and remoting.
    /// </param>
    /// <param name="settings">HOCON that overrides the settings of the app and of the kit.</param>
    /// <returns>The cluster, with all its faults and waits. The other methods of this class extend it.</returns>
    /// <exception cref="InvalidOperationException">The caller does not run in virtual time, or the app does not call AddAkka.</exception>
    /// <exception cref="NotSupportedException">The app uses Akka.Cluster, but the project lacks Paxos.TestKit.Cluster.</exception>
    public static async Task<SimulatedCluster> StartAsync(int nodes, Action<IHostApplicationBuilder> configure, string settings = "")
    {
        var cluster = SimulatedCluster.Create(nodes, settings);
        var isFirst = true;
        cluster.NewApp = () => new VirtualHost(configure, onConfigured: app =>
        {
            // All processes must use the same kind of remoting, so the first one chooses it.
            if (isFirst && IClusterSupport.Instance is { } support && AppSettings.WantsRemoting(app))
                cluster.UseRemoting(support);
            isFirst = false;
        });
        foreach (var node in cluster.Names)
            cluster.Start(node);
        await cluster.ReadyAsync(except: null, within: null, IsSettled).ConfigureAwait(false);
        return cluster;
    }

    /// <summary>Starts an app with <c>WithPaxosClient</c> on another machine. After a crash, <c>StartApp(name)</c> restarts it.</summary>
    /// <returns>Its services, when its hosted services run, or when it waits for a write to its configuration.</returns>
    public static async Task<IServiceProvider> StartAppAsync(
        this SimulatedCluster cluster, string name, Action<IHostApplicationBuilder> configure)
    {
        cluster.Add(name, hasDisk: false).NewApp = () => new VirtualHost(configure);
        cluster.StartApp(name);
        await cluster.UntilAsync(() => IsSettled(cluster.Running(name).App!), $"the services of {name} have started").ConfigureAwait(false);
        if (cluster.Remoting?.Takeover > TimeSpan.Zero)
            await cluster.UntilAsync(() => cluster.Remoting.AreUp([cluster.System(name)]), $"{name} is up").ConfigureAwait(false);
        return cluster.ServicesOf(name);
    }

    /// <summary>
    /// Stops a node or an app if it is up, and starts it with another release of your app. Later restarts keep that release. It does not
    /// wait until the node is ready.
    /// </summary>
    /// <param name="release">Registers the services of that release, like the argument of <see cref="StartAsync"/>.</param>
    /// <param name="more">HOCON for this start. It overrides the settings of the cluster.</param>
    public static Task DeployAsync(this SimulatedCluster cluster, string name, Action<IHostApplicationBuilder> release, string more = "")
    {
        ArgumentNullException.ThrowIfNull(release);
        return cluster.InstallAsync(name, machine => machine.NewApp = () => new VirtualHost(release), more);
    }

    /// <summary>Returns the services of the running process. A restart creates others.</summary>
    /// <exception cref="ArgumentException">The process is down, or has no host.</exception>
    public static IServiceProvider ServicesOf(this SimulatedCluster cluster, string name) =>
        (cluster.Running(name).App as VirtualHost)?.Services
        ?? throw new ArgumentException($"'{name}' has no services. Start it with {nameof(HostedCluster)}.", nameof(name));

    private static bool IsSettled(IVirtualApp app) => app.HasStarted || app.NeedsWrite;
}
