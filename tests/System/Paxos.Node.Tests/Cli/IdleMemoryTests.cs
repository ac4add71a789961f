using Paxos.Node.Hosting;

namespace Paxos.Node.Tests.Cli;

public sealed class IdleMemoryTests
{
    // A check is the MiB that were allocated since the last one, and the MiB of the heap.
    [Theory]
    [InlineData("20/20 3/23 3/6 3/6 3/6", "None Whole None Young None")]
    [InlineData("10/10 16/20 16/20", "Whole Young Young")]
    [InlineData("500/200 17/200 0/200 0/60", "None None Whole None")]
    [InlineData("500/900 3/900 3/900 3/900", "None Young None Young")]
    [InlineData("500/270 3/270 3/240 3/240", "None Young None Whole")]
    public void A_node_collects_only_while_it_is_quiet_and_never_all_of_a_large_heap(string checks, string expected) =>
        Assert.Equal(expected, string.Join(' ', Collections(checks.Split(' '))));

    [Fact]
    public void Bursts_of_load_cause_one_whole_collection_a_minute()
    {
        var tenMinutes = Enumerable.Repeat<string[]>(["100/30", "3/30", "3/30"], 40).SelectMany(burst => burst);
        Assert.Equal(10, Collections(tenMinutes).Count(due => due == IdleMemory.Collection.Whole));
    }

    private static List<IdleMemory.Collection> Collections(IEnumerable<string> checks)
    {
        var (memory, allocated) = (new IdleMemory(), 0L);
        var sizes = checks.Select(check => Array.ConvertAll(check.Split('/'), mib => long.Parse(mib) << 20));
        return [.. sizes.Select(bytes => memory.Check(allocated += bytes[0], bytes[1]))];
    }
}
