using Paxos.Protocol.SingleDecree;
using Paxos.Scenarios.Invariants;

namespace Paxos.Protocol.Tests.SingleDecree;

public sealed class HoleRepairTests
{
    private readonly List<ChosenRow> rows = [.. Enumerable.Range(100, 150).Select(number => new ChosenRow($"{number}", Three.Blue))];
    private readonly MemoryChosenStore store = new();
    private readonly HoleRepair repair;

    public HoleRepairTests()
    {
        store.Append(rows, StoreState.Empty.Add(rows.Count));
        rows.ForEach(row => store.Contents = store.Contents.Rot(row.Name));
        repair = new HoleRepair(store);
    }

    [Fact]
    public void The_next_holes_are_asked_for_when_the_last_ones_are_filled()
    {
        Assert.Equal(Names(..64), Told<ValueWanted>(repair.Continue).Select(told => told.Name));
        store.Fill(rows[..63]);
        Assert.Empty(Told<ValueWanted>(repair.Continue));
        store.Fill(rows[63..64]);
        Assert.Equal(Names(64..128), Told<ValueWanted>(repair.Continue).Select(told => told.Name));
    }

    [Fact]
    public void Holes_without_an_answer_get_a_read_and_hold_up_no_others()
    {
        repair.Continue(new Effects());
        Assert.Equal(Names(..64), Told<ReadWanted>(repair.OnRetry).Select(told => told.Name));
        Assert.Equal(Names(128..), Told<ValueWanted>(repair.OnRetry).Select(told => told.Name));
        Assert.Equal(Names(..64), Told<ValueWanted>(repair.OnRetry).Select(told => told.Name));
    }

    private IEnumerable<string> Names(Range range) => rows[range].Select(row => row.Name);

    private static List<T> Told<T>(Action<Effects> act)
    {
        var effects = new Effects();
        act(effects);
        return [.. effects.OfType<T>()];
    }
}
