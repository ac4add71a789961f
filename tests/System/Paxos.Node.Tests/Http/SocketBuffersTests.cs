using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Paxos.Node.Http;

namespace Paxos.Node.Tests.Http;

public sealed class SocketBuffersTests
{
    [Fact]
    public async Task This_version_of_Kestrel_uses_the_larger_buffers()
    {
        await using var server = await HttpServer.StartAsync(new(new HostPort("127.0.0.1", 0), new StandInDecisions(), Registers: null, _ => { }));
        var transport = server.Services.GetRequiredService<IConnectionListenerFactory>();
        await using var listener = await transport.BindAsync(new IPEndPoint(IPAddress.Loopback, 0));
        using var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await client.ConnectAsync(listener.EndPoint);
        await using var connection = await listener.AcceptAsync();
        Assert.Equal(SocketBuffers.BufferBytes, connection!.Transport.Output.GetMemory().Length);
    }

    [Fact]
    public void A_buffer_that_is_returned_twice_is_not_given_to_two_connections()
    {
        using var buffers = new SocketBuffers();
        var returned = buffers.Rent();
        var memory = returned.Memory;
        returned.Dispose();
        returned.Dispose();
        using var first = buffers.Rent();
        using var second = buffers.Rent();
        Assert.True(first.Memory.Span.Overlaps(memory.Span));
        Assert.False(second.Memory.Span.Overlaps(memory.Span));
    }
}
