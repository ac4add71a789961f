using Akka.Actor;
using Microsoft.Extensions.DependencyInjection;
using Paxos.Actors;

namespace Paxos.Hosting.AppConfiguration;

/// <summary>Finds the node or the client in an app's actor system, even if the app has registered another <see cref="IPaxos"/>.</summary>
internal static class AppCalls
{
    public static IPaxos Of(IServiceProvider provider) =>
        PaxosByRole.CallerIn(provider.GetRequiredService<ActorSystem>()) ?? throw Missing("WithPaxos or WithPaxosClient");

    public static InvalidOperationException Missing(string method) =>
        new($"The actor system was created without Paxos. Call {method} in AddAkka.");
}
