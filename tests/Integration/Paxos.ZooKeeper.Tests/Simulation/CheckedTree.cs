using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Tests.Simulation;

/// <summary>The tree of a simulated node, behind the same adapter as in production. It reports all changes.</summary>
internal sealed class CheckedTree(ReplicatedTree tree, TreeHistory history) : IStateMachine
{
    private readonly MachineAdapter<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> machine =
        new(tree, Codecs.For<ReadOnlyMemory<byte>>(), Codecs.For<ReadOnlyMemory<byte>>());

    public ulong DueMs => machine.DueMs;

    private List<(long Session, int Ephemerals)> Sessions =>
        [.. tree.Sessions.Select(session => (session.Id, tree.Tree.EphemeralsOf(session.Id).Count))];

    public void Apply(in Context context, Value command, IOutput output)
    {
        var before = Sessions;
        machine.Apply(context, command, output);
        history.OnApplied(context.Index, tree, before, isDeadline: false);
    }

    public void OnTime(in Context context, IOutput output)
    {
        var before = Sessions;
        machine.OnTime(context, output);
        history.OnApplied(context.Index, tree, before, isDeadline: true);
    }

    public Value Query(Value question) => machine.Query(question);

    public ISnapshotView Freeze()
    {
        history.OnFrozen(tree);
        return machine.Freeze();
    }

    public void Restore(Stream snapshot) => machine.Restore(snapshot);
}
