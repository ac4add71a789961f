using Akka.Actor;
using Akka.Configuration;
using Paxos.Actors.Transport;

namespace Paxos.TestKit.Runtime;

/// <summary>One run of a user's app that creates its actor system itself.</summary>
internal interface IVirtualApp
{
    bool HasStarted { get; }

    /// <param name="settings">They override those of the app.</param>
    ActorSystem Start(VirtualSystem owner, Config settings, ITransport transport);

    Task StopAsync();
}
