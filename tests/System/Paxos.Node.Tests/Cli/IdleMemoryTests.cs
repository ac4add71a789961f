using Paxos.Node.Hosting;

namespace Paxos.Node.Tests.Cli;

public sealed class IdleMemoryTests
{
    // A check is the MiB that were allocated since the last one.
    [Theory]
    [InlineData("20 3 3 3 3", "False True False True False")]
    [InlineData("10 16 16", "True True True")]
    [InlineData("500 17 0 0", "False False True False")]
    public void A_node_collects_only_while_it_is_quiet(string checks, string expected)
    {
        var (memory, allocated) = (new IdleMemory(), 0L);

        Assert.Equal(expected, string.Join(' ', checks.Split(' ').Select(mib => memory.Check(allocated += long.Parse(mib) << 20))));
    }
}
