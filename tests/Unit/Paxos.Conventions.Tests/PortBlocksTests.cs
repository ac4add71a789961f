using System.Net;
using System.Net.Sockets;

namespace Paxos.Conventions.Tests;

/// <summary>Each instance stands for a test process. All begin at the same block, which is the worst case.</summary>
public sealed class PortBlocksTests
{
    // Below the ports of FreePorts.
    private const int First = 10_000, Blocks = 20;

    [Fact]
    public void Two_processes_never_get_the_same_port_although_no_node_listens_yet()
    {
        using var one = new PortBlocks(First, Blocks, start: 0);
        using var other = new PortBlocks(First, Blocks, start: 0);

        var ports = Enumerable.Range(0, 2 * PortBlocks.Size).SelectMany(_ => (int[])[one.Next(), other.Next()]).ToList();

        Assert.Distinct(ports);
    }

    [Fact]
    public void A_port_on_which_another_program_listens_is_skipped()
    {
        using var blocks = new PortBlocks(First, Blocks, start: Blocks / 2);
        var taken = blocks.Next() + 1;
        using var listener = new TcpListener(IPAddress.Loopback, taken);
        listener.Start();

        Assert.True(blocks.Next() > taken);
    }
}
