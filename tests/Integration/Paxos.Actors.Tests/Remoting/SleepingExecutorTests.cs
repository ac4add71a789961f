using System.Collections.Concurrent;
using Paxos.Remoting.Dispatch;

namespace Paxos.Actors.Tests.Remoting;

public sealed class SleepingExecutorTests
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(30);

    private readonly ConcurrentQueue<Exception> failures = [];

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public async Task As_many_tasks_as_threads_can_block_at_once_and_no_further_thread_starts(int maxThreads)
    {
        var executor = Create(maxThreads);
        using var together = new Barrier(maxThreads);
        HashSet<Thread?> threads = [];

        for (var round = 0; round < 20; round++)
        {
            var tasks = Enumerable.Range(0, 2 * maxThreads).Select(_ => RunAsync(executor, () => together.SignalAndWait(Bound)));
            threads.UnionWith(await Task.WhenAll(tasks));
        }

        executor.Shutdown();
        Assert.DoesNotContain(null, threads);
        Assert.Equal(maxThreads, threads.Count);
        Assert.All(threads, thread => Assert.True(thread!.Join(Bound)));
    }

    [Fact]
    public async Task A_task_runs_after_another_has_thrown_and_after_the_shutdown()
    {
        var executor = Create(maxThreads: 1);
        executor.Execute(new Turn(() => throw new InvalidOperationException("broken")));
        var first = await RunAsync(executor, () => true);
        Assert.Equal("broken", Assert.Single(failures).Message);

        executor.Shutdown();
        Assert.True(first!.Join(Bound));

        Assert.NotSame(first, await RunAsync(executor, () => true));
    }

    // Returns the task's thread, or null if the work has failed.
    private static Task<Thread?> RunAsync(SleepingExecutor.Service executor, Func<bool> work)
    {
        var done = new TaskCompletionSource<Thread?>(TaskCreationOptions.RunContinuationsAsynchronously);
        executor.Execute(new Turn(() => done.SetResult(work() ? Thread.CurrentThread : null)));
        return done.Task.WaitAsync(2 * Bound);
    }

    private SleepingExecutor.Service Create(int maxThreads) => new("disk", maxThreads, isBackground: true, failures.Enqueue);
}
