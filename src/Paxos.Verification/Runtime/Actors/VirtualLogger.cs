using Akka.Event;

namespace Paxos.TestKit.Runtime;

/// <summary>Hands the log of an actor system to the simulation. Akka's other loggers block the start of a system.</summary>
internal sealed class VirtualLogger : MinimalLogger
{
    private readonly VirtualSystem owner = VirtualSystem.Starting;

    protected override void Log(object message)
    {
        if (message is LogEvent entry)
            owner.OnLogged(entry);
    }
}
