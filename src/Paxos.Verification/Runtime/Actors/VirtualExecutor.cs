using Akka.Configuration;
using Akka.Dispatch;

namespace Paxos.TestKit.Runtime;

/// <summary>Lets the loop run the mailboxes of a dispatcher. The journal's actor first waits for the disk.</summary>
internal sealed class VirtualExecutor(Config config, IDispatcherPrerequisites prerequisites) : ExecutorServiceConfigurator(config, prerequisites)
{
    public const string JournalDispatcher = "paxos.journal-writer-dispatcher";

    public override ExecutorService Produce(string id)
    {
        var owner = ((VirtualScheduler)Prerequisites.Scheduler).Owner;
        return new Service(id, owner.Process, id == JournalDispatcher ? owner.Disk : null);
    }

    private sealed class Service(string id, VirtualProcess process, VirtualDisk? disk) : ExecutorService(id)
    {
        public override void Execute(IRunnable run)
        {
            if (disk is null || process.IsDead)
                process.Loop.Post(new Step(process, run));
            else
                process.Loop.PostToActor(disk.DrawLatency(), new Step(process, run));
        }

        public override void Shutdown()
        {
        }
    }
}
