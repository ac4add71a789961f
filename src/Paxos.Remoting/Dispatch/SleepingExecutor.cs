using System.Diagnostics.CodeAnalysis;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace Paxos.Remoting.Dispatch;

/// <summary>
/// An executor with threads of its own, for actors that block. A thread starts when it is needed, and sleeps as soon as it has no work.
/// The threads of Akka's <c>ForkJoinDispatcher</c> first yield their processor dozens of times.
/// </summary>
/// <remarks>tests/Benchmarks/features.sh measures the CPU time of an idle node.</remarks>
[SuppressMessage("Performance", "CA1812", Justification = "Akka makes it, by the name in the configuration.")]
internal sealed class SleepingExecutor(Config config, IDispatcherPrerequisites prerequisites)
    : ExecutorServiceConfigurator(config, prerequisites)
{
    public override ExecutorService Produce(string id) => new Service(
        id,
        maxThreads: Math.Max(1, Config.GetInt("dedicated-thread-pool.thread-count")),
        isBackground: !"foreground".Equals(Config.GetString("dedicated-thread-pool.threadtype"), StringComparison.OrdinalIgnoreCase),
        onFailure: failure => Prerequisites.EventStream.Publish(new Error(failure, id, GetType(), "A task of the dispatcher has failed.")));

    internal sealed class Service(string id, int maxThreads, bool isBackground, Action<Exception> onFailure) : ExecutorService(id)
    {
        // Also the lock for all other fields.
        private readonly Queue<IRunnable> waiting = new();
        private int threads;
        private int sleepers;
        private bool isEnded;

        public override void Execute(IRunnable run)
        {
            lock (waiting)
            {
                waiting.Enqueue(run);
                Monitor.Pulse(waiting);
                // A woken thread counts as a sleeper until it has the lock, so a thread starts only if the tasks outnumber the sleepers.
                if (waiting.Count > sleepers && threads < maxThreads)
                    StartThread();
            }
        }

        /// <summary>The threads end when no task waits. A later task starts a thread again.</summary>
        public override void Shutdown()
        {
            lock (waiting)
            {
                isEnded = true;
                Monitor.PulseAll(waiting);
            }
        }

        private void StartThread()
        {
            try
            {
                new Thread(Run) { IsBackground = isBackground, Name = Id }.UnsafeStart();
                threads++;
            }
            catch (Exception e) when (threads > 0 && (e is OutOfMemoryException or ThreadStartException))
            {
                // One of the other threads runs the task.
            }
        }

        private void Run()
        {
            while (TryRunNext())
            {
            }
        }

        // This is a separate method, because unoptimized code would keep the last task on the stack of the sleeping thread.
        private bool TryRunNext()
        {
            if (Next() is not { } task)
                return false;
            try
            {
                task.Run();
            }
            catch (OutOfMemoryException)
            {
                // A report needs memory too, and its failure would end the process.
            }
            catch (Exception e)
            {
                onFailure(e);
            }
            return true;
        }

        private IRunnable? Next()
        {
            lock (waiting)
            {
                sleepers++;
                while (waiting.Count == 0 && !isEnded)
                    Monitor.Wait(waiting);
                sleepers--;
                if (!waiting.TryDequeue(out var task))
                    threads--;
                return task;
            }
        }
    }
}
