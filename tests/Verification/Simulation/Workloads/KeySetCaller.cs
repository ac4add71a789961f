namespace Paxos.Verification.Simulation;

/// <summary>An app that makes the calls of a <see cref="KeySetHistory"/>, one at a time.</summary>
internal sealed class KeySetCaller(LogSimulation world)
{
    private const int MaxPauseUs = 100_000;

    public void Begin() => world.Schedule.In(world.Random.Next(MaxPauseUs), Call);

    private void Call()
    {
        if (world.IsCalm)
            return;
        var up = world.Nodes.FindAll(node => node.Front is not null && !node.IsPaused);
        if (up.Count == 0)
        {
            Begin();
            return;
        }
        var hasRules = up.Exists(node => node.Replica?.Rules >= Protocol.Log.LogRules.Oldest);
        var operation = world.KeySets.Begin(world.Random, world.Schedule.NowUs, hasRules: hasRules);
        up[world.Random.Next(up.Count)].Front!.Submit(operation.Command.Encode(), null, (outcome, result) =>
        {
            if (outcome == Outcome.Done)
                world.KeySets.Return(operation, result, world.Schedule.NowUs);
            else if (outcome == Outcome.NotApplied)
                world.KeySets.Withdraw(operation);
            Begin();
        });
    }
}
