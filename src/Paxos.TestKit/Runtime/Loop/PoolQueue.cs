using System.Reflection;

namespace Paxos.TestKit.Runtime;

/// <summary>
/// The calling thread's own queue in the thread pool, hidden from the pool's threads. <c>Task.Run</c> and the continuations of tasks go
/// there, even with <c>ConfigureAwait(false)</c>, which no public API can catch. So this class uses private members of .NET.
/// </summary>
internal sealed class PoolQueue
{
    private const BindingFlags Any = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static;

    private readonly Func<object?> pop;
    private readonly Action<Task, Thread?> execute;

    private PoolQueue()
    {
        execute = Method(typeof(Task), "ExecuteDirectly").CreateDelegate<Action<Task, Thread?>>();
        var pool = Field(typeof(ThreadPool), "s_workQueue").GetValue(null)!;
        var locals = Method(pool.GetType(), "GetOrCreateThreadLocals").Invoke(pool, null)!;
        var queue = Field(locals.GetType(), "workStealingQueue").GetValue(locals)!;
        pop = Method(queue.GetType(), "LocalPop").CreateDelegate<Func<object?>>(queue);
        var all = pool.GetType().GetNestedType("WorkStealingQueueList", Any) ?? throw new MissingMemberException("WorkStealingQueueList");
        Method(all, "Remove").Invoke(null, [queue]);
    }

    /// <summary>Takes over the queue of the calling thread for the rest of its life.</summary>
    /// <param name="problem">Why this version of .NET does not allow it, if the result is null.</param>
    public static PoolQueue? TryTake(out string? problem)
    {
        try
        {
            var queue = new PoolQueue();
            problem = queue.Works() ? null : "Task.Run does not use the thread's own queue";
            return problem is null ? queue : null;
        }
        catch (Exception e) when (e is MemberAccessException or ArgumentException or TargetInvocationException or AmbiguousMatchException or TargetParameterCountException)
        {
            problem = e.Message;
            return null;
        }
    }

    /// <summary>Returns the newest item, or null.</summary>
    public object? Pop() => pop();

    public void Run(Task task) => execute(task, null);

    private bool Works()
    {
        var probe = Task.Run(() => { });
        if (Pop() != probe)
            return false;
        Run(probe);
        return probe.IsCompleted;
    }

    private static MethodInfo Method(Type type, string name) => type.GetMethod(name, Any) ?? throw new MissingMethodException(type.FullName, name);

    private static FieldInfo Field(Type type, string name) => type.GetField(name, Any) ?? throw new MissingFieldException(type.FullName, name);
}
