using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Hosting;
using Paxos.Actors;

namespace Paxos.Hosting;

/// <summary>
/// Checks that the extensions of Paxos do not repeat, because only Akka.Hosting has them. They run with any transport, before the app's
/// actors start.
/// </summary>
internal sealed class StartChecks(Action<ActorSystem> all) : Setup, IExtension
{
    private Action<ActorSystem> All => all;

    /// <param name="check">Throws if a setting is wrong.</param>
    public static AkkaConfigurationBuilder Add(AkkaConfigurationBuilder builder, Action<ActorSystem> check)
    {
        // Akka.NET never finishes reading a section that has a misread substitution, so that mistake must be found first.
        check = (system => PaxosSetup.CheckSettings(system)) + check;
        var earlier = builder.Setups.OfType<StartChecks>().SingleOrDefault();
        builder.Setups.RemoveWhere(setup => setup == earlier);
        return builder.AddSetup(new StartChecks(earlier?.All + check)).WithGuard(check).WithExtension<Provider>();
    }

    internal sealed class Provider : ExtensionIdProvider<StartChecks>
    {
        public override StartChecks CreateExtension(ExtendedActorSystem system)
        {
            var checks = system.Settings.Setup.Get<StartChecks>().Value;
            checks.All(system);
            return checks;
        }
    }
}
