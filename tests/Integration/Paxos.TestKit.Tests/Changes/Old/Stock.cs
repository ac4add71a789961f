using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;

namespace Paxos.TestKit.Tests.Changes.Old;

[JsonDerivedType(typeof(Move), "move")]
public abstract record StockCommand(string Item);

public sealed record Move(string Item, int Count) : StockCommand(Item);

public sealed record Level(int Count);

/// <summary>The first release of the stock, which knows nothing about versions.</summary>
public sealed class Stock : StateMachine<StockCommand, Level>
{
    private ImmutableDictionary<string, int> counts = ImmutableDictionary<string, int>.Empty;

    public override Level Apply(StockCommand command, in Context context)
    {
        var after = counts.GetValueOrDefault(command.Item) + ((Move)command).Count;
        counts = counts.SetItem(command.Item, after);
        return new Level(after);
    }

    public override Action<Stream> Freeze()
    {
        var frozen = counts;
        return stream => JsonSerializer.Serialize(stream, frozen);
    }

    public override void Restore(Stream snapshot) => counts = JsonSerializer.Deserialize<ImmutableDictionary<string, int>>(snapshot)!;
}
