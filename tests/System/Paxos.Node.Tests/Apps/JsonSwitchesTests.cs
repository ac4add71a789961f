using System.Text.Json;
using Paxos.Actors.Registers;

namespace Paxos.Node.Tests.Apps;

/// <summary>The project file turns on the switches of System.Text.Json, so all tests of the routes in this process run with them.</summary>
public sealed class JsonSwitchesTests
{
    [Fact]
    public void The_default_codecs_ignore_the_switches_of_the_app()
    {
        Assert.Throws<JsonException>(() => JsonSerializer.Deserialize<Guest>("{}"));
        Assert.Throws<JsonException>(() => JsonSerializer.Serialize(new Guest(null!)));

        foreach (var codec in (ICodec<Guest>[])[RegisterCodec.For<Guest>(), Codecs.For<Guest>(), Codecs.ForState<Guest>()])
        {
            Assert.Equal(new Guest(null!), codec.Decode("{}"u8.ToArray()));
            Assert.Equal("""{"Name":null}"""u8, codec.Encode(new Guest(null!)).Span);
        }
    }

    [Fact]
    public void A_result_fails_below_log_rules_15_as_it_did_with_the_switches()
    {
        var codec = new JsonCodec<Guest>().Unchecked();

        Assert.Throws<JsonException>(() => codec.OfOldResults.Encode(new Guest(null!)));
        Assert.Throws<JsonException>(() => codec.OfOldSortedResults.Encode(new Guest(null!)));
        Assert.Equal("""{"Name":null}"""u8, codec.Sorted.Encode(new Guest(null!)).Span);
    }

    private sealed record Guest(string Name);
}
