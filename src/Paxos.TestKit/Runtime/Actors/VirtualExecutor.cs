using Akka.Configuration;
using Akka.Dispatch;

namespace Paxos.TestKit.Runtime;

/// <summary>Lets the loop run the mailboxes of a dispatcher. The journal's actor first waits for the disk.</summary>
internal sealed class VirtualExecutor(Config config, IDispatcherPrerequisites prerequisites) : ExecutorServiceConfigurator(config, prerequisites)
{
    public const string JournalDispatcher = "paxos.journal-writer-dispatcher";

    private const string HeldFor = "held-for";

    /// <summary>Returns settings with which the learner of a group is busy for this long after the start, as in a slow restore.</summary>
    public static string SlowRestore(string group, int seconds) =>
        $$"""restoring { type = Dispatcher, executor = "{{typeof(VirtualExecutor).AssemblyQualifiedName}}", {{HeldFor}} = {{seconds}}s }"""
        // The number in the learner's name depends on the protocol.
        + string.Concat(Enumerable.Range(1, 3).Select(number =>
            $"\nakka.actor.deployment.\"/paxos/log-{group}/learner-{number}\".dispatcher = restoring"));

    public override ExecutorService Produce(string id)
    {
        var owner = ((VirtualScheduler)Prerequisites.Scheduler).Owner;
        var heldUntil = owner.Process.Loop.Now + Config.GetTimeSpan(HeldFor, TimeSpan.Zero);
        return new Service(id, owner.Process, id == JournalDispatcher ? owner.Disk : null, heldUntil);
    }

    private sealed class Service(string id, VirtualProcess process, VirtualDisk? disk, TimeSpan heldUntil) : ExecutorService(id)
    {
        public override void Execute(IRunnable run)
        {
            if (process.Loop.Now < heldUntil && !process.IsDead)
                process.Loop.PostToActor(heldUntil - process.Loop.Now, new Step(process, run));
            else if (disk is null || process.IsDead)
                process.Loop.Post(new Step(process, run));
            else
                process.Loop.PostToActor(disk.DrawLatency(), new Step(process, run));
        }

        public override void Shutdown()
        {
        }
    }
}
