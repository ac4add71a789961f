using System.Net;
using System.Net.Sockets;
using System.Text;
using Paxos.TestKit.Clusters;
using Paxos.ZooKeeper.Records;

namespace Paxos.ZooKeeper.Tests;

/// <summary>A client that sends and receives single frames.</summary>
internal sealed class Client(Stream stream, ConnectResponse session) : IDisposable
{
    // Shorter than the session timeout of 40 s, after which the server closes any silent connection.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    public ConnectResponse Session => session;

    /// <summary>Null: the server has closed the connection without an answer.</summary>
    public static async Task<Client?> ConnectAsync(int port, long session, byte[] password, long seenZxid = 0)
    {
        var socket = new TcpClient();
        await socket.ConnectAsync(IPAddress.Loopback, port);
        return await ConnectAsync(socket.GetStream(), session, password, seenZxid);
    }

    /// <param name="stream">Belongs to the client from now on.</param>
    public static async Task<Client?> ConnectAsync(Stream stream, long session, byte[] password, long seenZxid = 0)
    {
        await stream.WriteAsync(Frame(new ConnectRequest(0, seenZxid, 60_000, session, password)));
        if (await ReadAsync(stream) is { } answer)
            return new Client(stream, Read(answer, ConnectResponse.Read));
        await stream.DisposeAsync();
        return null;
    }

    /// <summary>Waits until the node listens and has a leader. Without a leader, it closes connections.</summary>
    public static async Task<Client> ConnectAsync(PaxosCluster cluster, int port)
    {
        await Task.WhenAll(cluster.Up.Select(node => cluster[node].ListeningAsync()));
        Client? client = null;
        await cluster.UntilAsync(async () => (client = await ConnectAsync(port, 0, new byte[16])) is not null, "the node serves clients");
        return client!;
    }

    /// <summary>Sends a four-letter word, and returns the whole answer.</summary>
    public static async Task<string> AskWordAsync(int port, string word, TimeSpan? within = null)
    {
        using var timeout = new CancellationTokenSource(within ?? Patience);
        using var socket = new TcpClient();
        await socket.ConnectAsync(IPAddress.Loopback, port, timeout.Token);
        await socket.GetStream().WriteAsync(Encoding.ASCII.GetBytes(word), timeout.Token);
        using var reader = new StreamReader(socket.GetStream());
        return await reader.ReadToEndAsync(timeout.Token);
    }

    public Task SendAsync(int xid, RequestType type, IRecord? request) => SendAsync((xid, type, request));

    /// <summary>Sends several requests at once.</summary>
    public async Task SendAsync(params (int Xid, RequestType Type, IRecord? Request)[] requests)
    {
        var frames = requests.Select(one =>
            Frame([new RequestHeader(one.Xid, (int)one.Type), .. one.Request is { } request ? (IRecord[])[request] : []]));
        await stream.WriteAsync(frames.SelectMany(frame => frame).ToArray());
    }

    /// <summary>Returns the header of the next frame. Null: the server has closed the connection.</summary>
    public async Task<(int Xid, ErrorCode Error)?> ReceiveAsync()
    {
        if (await ReadAsync(stream) is not { } frame)
            return null;
        var header = Read(frame, ReplyHeader.Read);
        return (header.Xid, (ErrorCode)header.Error);
    }

    public async Task<(ErrorCode Error, T Record)> ReceiveAsync<T>(RecordReader.Reading<T> read) =>
        Read((await ReadAsync(stream))!, (ref RecordReader reader) => ((ErrorCode)ReplyHeader.Read(ref reader).Error, read(ref reader)));

    public void Dispose() => stream.Dispose();

    private static byte[] Frame(params IRecord[] records)
    {
        var frame = new RecordWriter();
        frame.Write(0);
        foreach (var record in records)
            record.Write(frame);
        frame.Patch(0, frame.Length - sizeof(int));
        return frame.Written.ToArray();
    }

    private static async Task<byte[]?> ReadAsync(Stream stream)
    {
        using var timeout = new CancellationTokenSource(Patience);
        try
        {
            var length = new byte[sizeof(int)];
            await stream.ReadExactlyAsync(length, timeout.Token);
            var frame = new byte[new RecordReader(length).Int()];
            await stream.ReadExactlyAsync(frame, timeout.Token);
            return frame;
        }
        catch (IOException)
        {
            return null;
        }
    }

    private static T Read<T>(byte[] frame, RecordReader.Reading<T> read)
    {
        var reader = new RecordReader(frame);
        return read(ref reader);
    }
}
