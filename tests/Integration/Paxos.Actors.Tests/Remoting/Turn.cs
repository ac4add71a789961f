using Akka.Dispatch;

namespace Paxos.Actors.Tests.Remoting;

internal sealed class Turn(Action action) : IRunnable
{
    public void Run() => action();

    public void Execute() => action();
}
