using Paxos.Protocol.SingleDecree;
using Paxos.Scenarios.Invariants;

namespace Paxos.Protocol.Tests.SingleDecree;

public sealed class OpenInstancesTests
{
    private static readonly Ballot Low = new(1, Three.A);
    private static readonly Ballot High = new(2, Three.A);
    private static readonly ChosenRow X = new("x", Three.Blue);

    private readonly MemoryChosenStore store = new();
    private readonly OpenInstances acceptor;

    public OpenInstancesTests() => acceptor = new OpenInstances(store);

    [Fact]
    public void A_chosen_instance_stays_until_its_row_is_marked()
    {
        On("x", new Accept(Low, X.Value));
        Assert.Empty(On("x", new Chosen(X.Value)));
        Assert.Equal([$"tell {new HandedOver(X)}"], Three.Effects(acceptor.HandOver));
        Assert.Equal((1, X.Bytes, X.Bytes), (acceptor.Count, (int)acceptor.Bytes, (int)acceptor.ChosenBytes));
        StoreX();
        acceptor.OnMarked(new RowsMarked(1, new([X])));
        Assert.Equal((0, 0L, 0L), (acceptor.Count, acceptor.Bytes, acceptor.ChosenBytes));
        Assert.Equal(["send Chosen(blue) to a"], On("x", new Accept(High, X.Value)));
    }

    [Fact]
    public void An_open_instance_does_not_hide_its_row()
    {
        On("x", new Prepare(Low));
        StoreX();
        Assert.Equal(["send Chosen(blue) to a"], On("x", new Prepare(High)));
        Assert.Equal(["send Chosen(blue) to a"], On("x", new Query(High)));
    }

    [Fact]
    public void An_idle_promise_becomes_a_promise_for_all_names()
    {
        On("x", new Prepare(High));
        Assert.Empty(Sweep());
        On("y", new Prepare(Low));
        Assert.Equal(["persist FloorRaised(2.a)"], Sweep());
        Assert.Equal((false, true), (acceptor.IsOpen("x"), acceptor.IsOpen("y")));
        Assert.All(["x", "y", "z"], name => Assert.Equal(["send Nack(1.a, promised 2.a) to a"], On(name, new Accept(Low, Three.Blue))));
    }

    [Fact]
    public void An_idle_value_is_proposed_again()
    {
        On("x", new Accept(Low, Three.Blue));
        Sweep();
        Assert.Equal([$"tell {new Abandoned("x", Three.Blue)}"], Sweep());
        Assert.Equal(["x"], acceptor.NamesWithValues);
    }

    [Fact]
    public void Recovery_skips_the_names_in_the_store()
    {
        StoreX();
        acceptor.Recover(new InstanceChanged("x", new Promised(Low)));
        Assert.Equal(0, acceptor.Count);
    }

    [Theory]
    [InlineData(2, 1000)]
    [InlineData(1000, 100)]
    public void Pages_have_each_value_once_and_the_marked_position(int maxNames, int maxBytes)
    {
        List<string> names = ["1", "2", "3", "4", "5"];
        names.ForEach(name => On(name, new Accept(Low, Three.Blue)));
        On("promised", new Prepare(Low));
        StoreX();
        var effects = new Effects();
        for (var after = 0UL; effects.Count < 3; after = ((InstancesRead)effects[^1]).Next)
            acceptor.Read(new PageWanted(Three.B, 2, null, after), maxNames, maxBytes, effects);
        var pages = effects.Cast<InstancesRead>().ToList();
        Assert.Equal(names, pages.SelectMany(page => page.Items).Select(copy => copy.Name).Order());
        Assert.Equal([(false, 1UL), (false, 1UL), (true, 1UL)], pages.Select(page => (page.IsLast, page.StoredThrough)));
    }

    private void StoreX()
    {
        store.Append([X], store.State.Add(1));
        store.Marked = 1;
    }

    private string[] Sweep() => Three.Effects(effects => acceptor.Sweep(idleSweeps: 1, effects));

    private string[] On(string name, Message message) => Three.Effects(effects => acceptor.On(Three.A, name, message, effects));
}
