using System.Runtime.CompilerServices;
using Akka.Actor;
using Paxos.Actors.Exceptions;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Clusters;

/// <summary>Calls an operation of the spec during an exploration. Like a request, a call does not wait for earlier ones.</summary>
internal sealed class Load(SimulatedCluster cluster, Func<string, int, Task> operation)
{
    private const int MaxOpen = 16;

    private static readonly TimeSpan MaxPause = TimeSpan.FromMilliseconds(400);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(50);

    // For the last calls, after the faults have ended.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly SeededRandom random = VirtualTime.Run.Loop.Random.Fork();
    private readonly List<LoadCall> calls = [];

    private int StoreFailures => cluster.Remoting is null ? 0 : cluster.Store.Failures;

    public async Task<IReadOnlyList<LoadCall>> RunAsync(IEnumerable<Machine> callers, TimeSpan duration)
    {
        var end = VirtualTime.Elapsed + duration;
        await Task.WhenAll(callers.Select(machine => CallAlwaysAsync(machine, end)));
        if (!calls.Exists(call => call.Outcome == LoadOutcome.Succeeded))
            cluster.Spec.Warnings.Add("In some runs, no call of the load has succeeded.");
        return calls;
    }

    // Null: the exception is a bug of the app or of the spec.
    private static LoadOutcome? OutcomeOf(Exception? error) => error switch
    {
        null => null,
        OutcomeUnknownException or DecisionRetiredException or TimeoutException or AskTimeoutException or OperationCanceledException =>
            LoadOutcome.Unknown,
        PaxosException => LoadOutcome.Failed,
        _ => OutcomeOf(error.InnerException),
    };

    private static bool IsAssertion(Exception error) => error is SpecFailedException
        || error.GetType() is { Namespace: "Xunit.Sdk" } || error.GetType().Name.Contains("Assert", StringComparison.Ordinal);

    private async Task CallAlwaysAsync(Machine machine, TimeSpan end)
    {
        List<Task> open = [];
        await PauseAsync();
        for (; VirtualTime.Elapsed < end; await PauseAsync())
        {
            open.RemoveAll(call => call.IsCompleted);
            if (open.Count < MaxOpen && machine.Running is { Process.IsPaused: false } system && system.App?.HasStarted != false)
                open.Add(CallAsync(machine, system, end + Patience));
        }
        await Task.WhenAll(open);

        Task PauseAsync() => VirtualTime.DelayAsync(random.Between(TimeSpan.FromMilliseconds(1), MaxPause));
    }

    private async Task CallAsync(Machine machine, VirtualSystem system, TimeSpan deadline)
    {
        var call = new LoadCall(machine.Name, ++cluster.Spec.LastCall, LoadOutcome.Unknown, Error: null);
        var (index, storeFailures) = (calls.Count, StoreFailures);
        calls.Add(call);
        var (hasWritten, isCounted) = (new StrongBox<bool>(), new StrongBox<bool>());
        var task = system.Process.RunAppAsync(() =>
        {
            (cluster.Facts.HasWritten.Value, cluster.Facts.HasCountedUnknown.Value) = (hasWritten, isCounted);
            return machine.Running == system ? operation(call.Node, call.Number) : NotBegun();
        });
        while (!task.IsCompleted && !system.Process.IsDead && VirtualTime.Elapsed < deadline)
            await Task.WhenAny(task, VirtualTime.DelayAsync(Poll));
        try
        {
            if (task.IsCompleted)
            {
                await task;
                call = call with { Outcome = LoadOutcome.Succeeded };
            }
            else if (!system.Process.IsDead)
            {
                cluster.Spec.Warnings.Add($"Some calls of the load had not ended {Patience.TotalSeconds} s after the faults.");
            }
        }
        catch (Exception e)
        {
            // A process that is stopping takes its services away from the operation.
            var isEnding = machine.Running != system && e is ObjectDisposedException or ArgumentException or InvalidOperationException;
            // An app may answer a failed write with an error of its own.
            if (OutcomeOf(e) is null && !isEnding && StoreFailures > storeFailures && !IsAssertion(e))
            {
                cluster.Spec.Warnings.Add($"Calls that threw {e.GetType().Name} in an outage of the store count as unknown.");
            }
            else if (OutcomeOf(e) is null && !isEnding)
            {
                system.Process.Loop.Fail(e);
                return;
            }
            if (e.GetBaseException() is (CommandFailedException or KeyConflictException) and var suspect)
                cluster.Spec.Warnings.Add($"Some calls of the load have thrown {suspect.GetType().Name}.");
            var hasFailed = OutcomeOf(e) == LoadOutcome.Failed && !hasWritten.Value;
            call = call with { Outcome = hasFailed ? LoadOutcome.Failed : LoadOutcome.Unknown, Error = e };
        }
        calls[index] = call;
        if (call is { Outcome: LoadOutcome.Unknown, Error: not OutcomeUnknownException } && !isCounted.Value)
            cluster.Facts.Count(CoveredEvent.UnknownOutcome);
        if (call.Outcome != LoadOutcome.Succeeded)
        {
            var cause = call.Error is null ? "" : $": {CallWords.Failure(call.Error)}";
            var text = $"call {call.Number} of the load → {call.Outcome}{cause}";
            cluster.Spec.OnCall(new RunEvent(VirtualTime.Elapsed, call.Node, null, text), isNotable: false);
        }

        static Task NotBegun() => throw new NotAppliedException(NotAppliedReason.NotMember, "The process is stopping.");
    }
}
