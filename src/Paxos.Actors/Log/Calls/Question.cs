using Paxos.Actors.Platforms;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

internal abstract class Question
{
    /// <summary>Only the learner calls this, because it owns the machine.</summary>
    public abstract void Ask(Replica replica);

    public abstract void Fail(Exception reason);
}

internal abstract class AwaitedQuestion<TAnswer> : Question
{
    private readonly TaskCompletionSource<TAnswer> done = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task<TAnswer> Answered => done.Task;

    public override void Ask(Replica replica)
    {
        try
        {
            done.TrySetResult(Answer(replica));
        }
        catch (Exception e)
        {
            done.FailObserved(e);
        }
    }

    public override void Fail(Exception reason) => done.FailObserved(reason);

    protected abstract TAnswer Answer(Replica replica);
}

internal sealed class Question<TAnswer>(Func<IStateMachine, TAnswer> question) : AwaitedQuestion<TAnswer>
{
    protected override TAnswer Answer(Replica replica) => replica.Query(question);
}
