using Paxos.Node.Hosting;

namespace Paxos.Node.Tests.Cli;

public sealed class IdleMemoryTests
{
    [Theory]
    [InlineData("20 3 3 3 3", "None Whole None Young None")]
    [InlineData("10 1 1 1 1", "Whole None None None Young")]
    [InlineData("10 500 500 17 0 0", "Whole None None None Whole None")]
    [InlineData("10 16 16", "Whole Young Young")]
    public void A_node_collects_only_while_it_is_quiet_and_the_whole_heap_once_after_a_load(string mibOfEachLook, string expected)
    {
        var (memory, allocated) = (new IdleMemory(), 0L);
        var collections = mibOfEachLook.Split(' ').Select(mib => memory.Look(allocated += long.Parse(mib) << 20));
        Assert.Equal(expected, string.Join(' ', collections));
    }
}
