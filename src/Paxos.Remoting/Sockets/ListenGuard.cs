using System.Runtime.ExceptionServices;
using Akka.Actor;
using Akka.Actor.Setup;

namespace Paxos.Remoting.Sockets;

/// <summary>
/// Keeps the port closed in an actor system whose start is about to fail. Akka.NET starts remoting before the extensions, so the extension
/// that reports the mistake cannot prevent that itself.
/// </summary>
/// <param name="check">Throws if a setting is wrong.</param>
internal sealed class ListenGuard(Action<ActorSystem> check) : Setup
{
    private ExceptionDispatchInfo? refusal;

    public Action<ActorSystem> Check => check;

    /// <summary>Throws the reason if the port has stayed closed.</summary>
    public static void ThrowIfRefused(ActorSystem system) => system.Settings.Setup.Get<ListenGuard>().Value?.refusal?.Throw();

    public bool MayListen(ActorSystem system)
    {
        try
        {
            check(system);
        }
        catch (Exception e)
        {
            refusal = ExceptionDispatchInfo.Capture(e);
        }
        return refusal is null;
    }
}
