using System.Diagnostics.CodeAnalysis;
using Akka.Configuration;
using Akka.Dispatch;
using Paxos.Remoting.Dispatch;

namespace Paxos.Remoting;

/// <summary>
/// An executor for dispatchers. If an actor sends a message, the receiver runs on the same thread afterwards
/// (<see cref="SameThreadQueue"/>). Other messages use the thread pool. With last = on, it serves actors that wait for a disk
/// (<see cref="BlockingWork"/>).
/// </summary>
/// <remarks>tests/Benchmarks/compare measures its gain against the system ours-pool.</remarks>
[SuppressMessage("Performance", "CA1812", Justification = "Akka makes it, by the name in the configuration.")]
internal sealed class SameThreadExecutor(Config config, IDispatcherPrerequisites prerequisites) : ExecutorServiceConfigurator(config, prerequisites)
{
    public override ExecutorService Produce(string id) => Config.GetBoolean("last") ? new LastService(id) : new Service(id);

    private sealed class Service(string id) : ExecutorService(id)
    {
        public override void Execute(IRunnable run) => SameThreadQueue.Add(run);

        public override void Shutdown()
        {
        }
    }

    private sealed class LastService(string id) : ExecutorService(id)
    {
        private readonly BlockingWork turns = new(id);

        public override void Execute(IRunnable run) => turns.Add(run);

        public override void Shutdown() => turns.End();
    }
}
