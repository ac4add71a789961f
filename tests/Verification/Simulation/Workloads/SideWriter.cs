using System.Globalization;
using Paxos.Protocol;
using Paxos.Protocol.Registers;

namespace Paxos.Verification.Simulation;

internal sealed class SideWriter(SimulatedGroup group, LogSimulation world)
{
    private const int PauseUs = 200_000;

    public void Begin() => world.Schedule.In(world.Random.Next(PauseUs), Write);

    public void Write(SimulatedNode node, Action<bool> ended)
    {
        var value = Value.FromUtf8(string.Create(CultureInfo.InvariantCulture, $"{world.NextId()} by {node.Id}"));
        node.Logs[group.Number].Front!.Submit(new RegisterCommand.Put("side", value).Encode(), null, (outcome, _) => ended(outcome == Outcome.Done));
    }

    private void Write()
    {
        if (world.IsCalm)
            return;
        var up = world.Nodes.FindAll(node => node.Front is not null && !node.IsPaused);
        if (up.Count == 0)
            Begin();
        else
            Write(up[world.Random.Next(up.Count)], _ => Begin());
    }
}
