using Akka.Actor;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using Akka.Hosting;
using Paxos.Actors;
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
        "paxos.single-node", "paxos.temporary-data", "paxos.client.discovery", "paxos.client.token",
    ];

    public static AkkaConfigurationBuilder Adapt(AkkaConfigurationBuilder app, VirtualSystem owner, Config settings, ITransport transport)
    {
        var config = app.Configuration.Value;
        var provider = config.GetString("akka.actor.provider", "");
        if (app.ActorRefProvider.Value is ProviderSelection.Cluster || provider.Contains("cluster", StringComparison.OrdinalIgnoreCase))
            throw new NotSupportedException("Akka.Cluster does not run in virtual time. Leave WithClustering out of the setup for specs.");
        var adapted = VirtualSettings.Apply(settings.WithFallback(new Config(new HoconRoot(WithoutDropped(config.Root, "")))));
        // The builder can only add settings.
        typeof(AkkaConfigurationBuilder).GetProperty(nameof(app.Configuration))!.SetValue(app, Akka.Util.Option<Config>.Create(adapted));
        var setup = app.Setups.OfType<PaxosSetup>().LastOrDefault() ?? PaxosSetup.Empty;
        app.Setups.RemoveWhere(each => each is PaxosSetup);
        return app.AddSetup(setup.WithTransport(transport))
            .AddSetup(owner.Platform)
            .WithActorRefProvider(new ProviderSelection.Custom(adapted.GetString("akka.actor.provider")));
    }

    private static HoconValue WithoutDropped(HoconValue section, string prefix)
    {
        if (!section.IsObject() || !Array.Exists(Dropped, path => path.StartsWith(prefix, StringComparison.Ordinal)))
            return section;
        var kept = new HoconObject();
        foreach (var (key, value) in section.GetObject().Items.Where(item => !Dropped.Contains(prefix + item.Key)))
            kept.Items[key] = WithoutDropped(value, $"{prefix}{key}.");
        var copy = new HoconValue();
        copy.AppendValue(kept);
        return copy;
    }
}
