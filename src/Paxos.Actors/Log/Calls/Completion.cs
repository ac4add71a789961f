using System.Diagnostics;
using Paxos.Actors.Platforms;
using Paxos.Protocol;

namespace Paxos.Actors.Log;

/// <summary>Receives the outcome of one command, in one call. The methods must not block.</summary>
internal abstract class Completion
{
    /// <summary>The span of the call. Null: the caller is not traced.</summary>
    public Activity? Span { get; init; }

    public abstract void Succeed(Value result);

    public abstract void Fail(Exception reason);

    /// <summary>Completes with the outcome of a task.</summary>
    public async Task FollowAsync(Task<Value> outcome)
    {
        try
        {
            Succeed(await outcome.ConfigureAwait(false));
        }
        catch (Exception e)
        {
            Fail(e);
        }
    }
}

internal sealed class AwaitedCompletion(bool continuesInline) : Completion
{
    private readonly TaskCompletionSource<Value> done =
        new(continuesInline ? TaskCreationOptions.None : TaskCreationOptions.RunContinuationsAsynchronously);

    public Task<Value> Task => done.Task;

    public override void Succeed(Value result) => done.TrySetResult(result);

    public override void Fail(Exception reason) => done.FailObserved(reason);
}
