namespace Paxos.Node.Cli;

/// <summary>Gives the thread pool of a node more threads than a small machine has processors.</summary>
internal static class ThreadSettings
{
    // A thread of the pool yields its processor between two pieces of work. On a busy machine, it gets the processor back only after many
    // milliseconds. If the pool has just one thread per processor, all requests wait meanwhile.
    private const int MinWorkers = 10;

    public static void Apply()
    {
        ThreadPool.GetMinThreads(out var workers, out var completions);
        ThreadPool.SetMinThreads(Math.Max(workers, MinWorkers), completions);
    }
}
