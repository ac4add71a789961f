using Akka.Actor;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using Akka.Hosting;
using Paxos.Actors;
using Paxos.Actors.Settings;
using Paxos.Actors.Transport;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Hosting;

/// <summary>Replaces those settings of an app that tie it to real machines.</summary>
internal static class AppSettings
{
    // An override would not do, because HOCON merges sections, and because some of these exclude the settings of the kit.
    private static readonly string[] Dropped =
    [
        "paxos.members", "paxos.founders", "paxos.address", "paxos.discovery", "paxos.auto-join", "paxos.join",
        "paxos.single-node", "paxos.temporary-data", "paxos.client.discovery", "paxos.client.token", "paxos.client.contacts",
        // The kit's own key Paxos:System arrives here if the app adds its whole configuration as HOCON.
        "paxos.system",
    ];

    /// <summary>Returns true if the app asks for Akka.Remote or Akka.Cluster itself. Paxos alone runs with a stand-in.</summary>
    public static bool WantsRemoting(AkkaConfigurationBuilder app) =>
        app.ActorRefProvider.Value is ProviderSelection.Remote || IsCluster(app);

    public static AkkaConfigurationBuilder Adapt(AkkaConfigurationBuilder app, VirtualSystem owner, Config settings, ITransport transport)
    {
        var config = app.Configuration.Value;
        if (IsCluster(app) && owner.Network.Remoting is null)
        {
            throw new NotSupportedException(IClusterSupport.Instance is null
                ? "Akka.Cluster runs in virtual time only with the package Paxos.TestKit.Cluster. Add it to the test project."
                : $"'{owner.Name}' uses Akka.Cluster, but the first node does not use Akka.Remote. Call WithRemoting in the nodes' setup.");
        }
        var own = new Config(new HoconRoot(Without(Dropped, config.Root, "")));
        if (IsCluster(app))
            settings = WithFoundersIfByRole(settings, config).WithFallback("akka.actor.provider = cluster");
        var adapted = owner.Adapt(settings.WithFallback(own));
        // The builder can only add settings.
        typeof(AkkaConfigurationBuilder).GetProperty(nameof(app.Configuration))!.SetValue(app, Akka.Util.Option<Config>.Create(adapted));
        var setup = app.Setups.OfType<PaxosSetup>().LastOrDefault() ?? PaxosSetup.Empty;
        app.Setups.RemoveWhere(each => each is PaxosSetup);
        // A node that Akka.Cluster has removed must not reach Paxos either, so its messages take the same way as in production.
        return app.AddSetup(owner.Network.Remoting is null ? setup.WithTransport(transport) : setup)
            .AddSetup(owner.Network.FilterFor(owner))
            .AddSetup(owner.Platform)
            .WithActorRefProvider(adapted.GetString("akka.actor.provider") switch
            {
                "cluster" => ProviderSelection.Cluster.Instance,
                "remote" => ProviderSelection.Remote.Instance,
                var standIn => new ProviderSelection.Custom(standIn),
            });
    }

    private static bool IsCluster(AkkaConfigurationBuilder app) => app.ActorRefProvider.Value is ProviderSelection.Cluster
        || app.Configuration.Value.GetString("akka.actor.provider", "").Contains("cluster", StringComparison.OrdinalIgnoreCase);

    // With paxos.cluster-role, the nodes and the clients find each other through Akka.Cluster.
    private static Config WithFoundersIfByRole(Config settings, Config app)
    {
        if (ClusterRole.In(app) is "")
            return settings;
        var founders = settings.GetValue("paxos.members").GetObject().Items.Keys.Select(node => $"\"{node}\"");
        return ConfigurationFactory.ParseString($"paxos.founders = [{string.Join(", ", founders)}]")
            .WithFallback(new Config(new HoconRoot(Without(["paxos.members", "paxos.join", "paxos.client.contacts"], settings.Root, ""))));
    }

    private static HoconValue Without(string[] paths, HoconValue section, string prefix)
    {
        if (!section.IsObject() || !Array.Exists(paths, path => path.StartsWith(prefix, StringComparison.Ordinal)))
            return section;
        var kept = new HoconObject();
        foreach (var (key, value) in section.GetObject().Items.Where(item => !paths.Contains(prefix + item.Key)))
            kept.Items[key] = Without(paths, value, $"{prefix}{key}.");
        var copy = new HoconValue();
        copy.AppendValue(kept);
        return copy;
    }
}
