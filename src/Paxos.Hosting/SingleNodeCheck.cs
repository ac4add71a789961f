using Akka.Actor;
using Akka.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Settings;
using Paxos.Remoting;

namespace Paxos.Hosting;

/// <summary>Keeps the copies of an app in production from each becoming a cluster of one, with its own locks and data.</summary>
internal static class SingleNodeCheck
{
    /// <exception cref="PaxosConfigurationException">The app is a single node in Production, but has other nodes.</exception>
    public static void Run(ActorSystem system)
    {
        if (!SingleNode.IsOn(system.Settings.Config))
            return;
        var services = system.Settings.Setup.Get<DependencyResolverSetup>().Value?.DependencyResolver;
        if (services?.GetService<IHostEnvironment>()?.IsProduction() != true)
            return;
        var config = system.Settings.Config.WithFallback(PaxosSettings.Defaults());
        var hasSeeds = system.Settings.HasCluster && (config.GetStringList(AkkaAddresses.Seeds).Count > 1
            || AkkaAddresses.OtherSeeds(config).Any(seed => !OpenPort.IsLocal(seed.Host!)));
        if ((OtherNodes.SettingIn(config.GetConfig("paxos")) ?? (hasSeeds ? AkkaAddresses.Seeds : null)) is { } setting)
        {
            throw new PaxosConfigurationException(
                $"SingleNode (paxos.single-node) is on in the environment Production, but {setting} says that the app has other nodes. "
                + "Each copy would have its own locks and data. Turn SingleNode off. For development and tests, set the host's "
                + "environment, as with DOTNET_ENVIRONMENT=Development. "
                + $"If the app is meant to run alone, remove {setting} or its option.");
        }
    }
}
