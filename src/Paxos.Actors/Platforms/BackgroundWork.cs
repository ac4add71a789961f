namespace Paxos.Actors.Platforms;

/// <summary>Work that outlives a call keeps none of the caller's ambient state, and its failure is observed.</summary>
internal static class BackgroundWork
{
    private static ExecutionContext Empty => field ??= CaptureEmptyContext();

    /// <summary>Starts work on this thread, but without the caller's Activity, logging scopes and other AsyncLocal values.</summary>
    /// <param name="time">The platform's clock, which tells a real process from a simulated one.</param>
    public static T Detached<T>(this TimeProvider time, Func<T> start)
    {
        // A simulation recognizes its own code by an AsyncLocal value.
        if (time != Platform.Real.Time)
            return start();
        T started = default!;
        ExecutionContext.Run(Empty, _ => started = start(), null);
        return started;
    }

    /// <summary>Returns the task, whose failure raises no UnobservedTaskException if its caller has stopped waiting.</summary>
    public static TTask MayBeAbandoned<TTask>(this TTask task)
        where TTask : Task
    {
        const TaskContinuationOptions OnFailure = TaskContinuationOptions.OnlyOnFaulted | TaskContinuationOptions.ExecuteSynchronously;
        _ = task.ContinueWith(static failed => failed.Exception, CancellationToken.None, OnFailure, TaskScheduler.Default);
        return task;
    }

    /// <summary>Fails a call whose caller may have stopped waiting. A call that succeeds needs no continuation for this.</summary>
    public static void FailObserved<T>(this TaskCompletionSource<T> call, Exception reason)
    {
        call.TrySetException(reason);
        _ = call.Task.Exception;
    }

    // .NET has no public name for the empty context. A thread that inherits nothing has it.
    private static ExecutionContext CaptureEmptyContext()
    {
        ExecutionContext? empty = null;
        var thread = new Thread(() => empty = ExecutionContext.Capture());
        thread.UnsafeStart();
        thread.Join();
        return empty!;
    }
}
