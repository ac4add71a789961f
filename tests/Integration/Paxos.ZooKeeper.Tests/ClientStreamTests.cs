using System.Net;
using System.Net.Sockets;
using Paxos.ZooKeeper.Server;

namespace Paxos.ZooKeeper.Tests;

public sealed class ClientStreamTests : IDisposable
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(30);

    private readonly List<Socket> sockets = [];

    public void Dispose() => sockets.ForEach(socket => socket.Dispose());

    [Theory]
    [InlineData(0)]
    [InlineData(10)]
    [InlineData(16)]
    [InlineData(1000)]
    public async Task Bytes_that_arrive_together_with_the_end_are_read_and_then_the_end(int count)
    {
        var (client, server) = Connect();
        client.Send(new byte[count]);
        client.Shutdown(SocketShutdown.Send);
        await using var stream = new ClientStream(server, null);
        using var all = new MemoryStream();
        await stream.Stream.CopyToAsync(all, bufferSize: 16).WaitAsync(Bound);
        Assert.Equal(count, all.Length);
    }

    [Fact]
    public async Task Bytes_that_did_not_fit_into_the_buffer_are_read_although_no_more_arrive()
    {
        var (client, server) = Connect();
        await using var stream = new ClientStream(server, null);
        client.Send([1, 2, 3]);
        for (var i = 1; i <= 3; i++)
            Assert.Equal(i, await ReadByteAsync(stream).WaitAsync(Bound));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_waiting_read_fails_if_the_server_closes_the_connection_or_the_client_resets_it(bool isServer)
    {
        var (client, server) = Connect();
        await using var stream = new ClientStream(server, null);
        var read = ReadByteAsync(stream);
        if (isServer)
            stream.Close();
        else
            client.Close(timeout: 0);
        var failure = await Record.ExceptionAsync(() => read.WaitAsync(Bound));
        Assert.True(failure is SocketException or IOException or ObjectDisposedException, $"{failure}");
    }

    [Fact]
    public async Task A_close_during_a_waiting_read_does_not_reset_the_connection()
    {
        var (client, server) = Connect();
        await using var stream = new ClientStream(server, null);
        var read = ReadByteAsync(stream);
        await stream.Stream.WriteAsync(new byte[1]);
        stream.Close();
        Assert.NotNull(await Record.ExceptionAsync(() => read));
        Assert.Equal((1, 0), (client.Receive(new byte[2]), client.Receive(new byte[2])));
    }

    private static async Task<int> ReadByteAsync(ClientStream stream)
    {
        var one = new byte[1];
        await stream.Stream.ReadExactlyAsync(one).ConfigureAwait(false);
        return one[0];
    }

    private (Socket Client, Socket Server) Connect()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var client = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        client.Connect(listener.LocalEndpoint);
        var server = listener.AcceptSocket();
        sockets.AddRange(client, server);
        return (client, server);
    }
}
