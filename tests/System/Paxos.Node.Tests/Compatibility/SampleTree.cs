using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Paxos.Actors;
using Paxos.Node.Tests.Processes;
using Paxos.ZooKeeper;

namespace Paxos.Node.Tests.Compatibility;

/// <summary>Writes and reads znodes with ZooKeeper's wire protocol, which is the same in all releases.</summary>
internal sealed class SampleTree : ISampleData
{
    private const int Create = 1, Delete = 2, GetData = 4, SetData = 5, GetAcl = 6, GetChildren = 8;
    private const int Persistent = 0, Ephemeral = 1, Sequential = 2;
    private const int AllPermissions = 31, ReadAndAdmin = 17;
    private const int ReplyHeaderBytes = 16, StatBytes = 68;

    private readonly int port = FreePorts.Take(1)[0];

    // The sessions that own the ephemeral nodes last 20 ticks of the log's time. A longer tick would delay the start of the server.
    public PaxosSetup Add(PaxosSetup setup) =>
        setup.WithZooKeeper(new ZooKeeperOptions { Address = $"127.0.0.1:{port}", Tick = TimeSpan.FromSeconds(15) });

    public async Task WriteAsync(PaxosExtension paxos, string stage)
    {
        using var client = await ConnectAsync(paxos);
        await CreateAsync(client, $"/{stage}", Persistent, AllPermissions);
        await CallAsync(client, SetData, $"/{stage}", "changed", 0);
        await CreateAsync(client, $"/{stage}/deleted", Persistent, AllPermissions);
        await CallAsync(client, Delete, $"/{stage}/deleted", 0);
        await CreateAsync(client, $"/{stage}/ephemeral", Ephemeral, AllPermissions);
        await CreateAsync(client, $"/{stage}/read-only-", Sequential, ReadAndAdmin);
    }

    // A new session takes a slot.
    public async Task PadAsync(PaxosExtension paxos) => (await ConnectAsync(paxos)).Dispose();

    public async Task<List<string>> ReadAsync(PaxosExtension paxos, string stage)
    {
        using var client = await ConnectAsync(paxos);
        List<string> lines = [];
        await ReadAsync($"/{stage}");
        return lines;

        async Task ReadAsync(string path)
        {
            var data = await CallAsync(client, GetData, path, false);
            var acl = await CallAsync(client, GetAcl, path);
            lines.Add($"znode {path}: data {Encoding.UTF8.GetString(data[sizeof(int)..^StatBytes])}, "
                + $"ACL {Convert.ToHexString(acl[..^StatBytes])}, stat {Convert.ToHexString(data[^StatBytes..])}");
            foreach (var child in Names(await CallAsync(client, GetChildren, path, false)).Order(StringComparer.Ordinal))
                await ReadAsync($"{path}/{child}");
        }
    }

    private async Task<TcpClient> ConnectAsync(PaxosExtension paxos)
    {
        await paxos.ListeningAsync();
        TcpClient client = null!;
        // The server closes connections until it knows the leader.
        await Eventually.HoldsAsync(
            async () =>
            {
                client = new TcpClient();
                await client.ConnectAsync(IPAddress.Loopback, port);
                try
                {
                    await ExchangeAsync(client, 0, 0L, int.MaxValue, 0L, new string('\0', 16));
                    return true;
                }
                catch (IOException)
                {
                    client.Dispose();
                    return false;
                }
            },
            () => "The node does not serve ZooKeeper's clients.");
        return client;
    }

    private static Task<byte[]> CreateAsync(TcpClient client, string path, int flags, int permissions) =>
        CallAsync(client, Create, path, "created", 1, permissions, "world", "anyone", flags);

    private static async Task<byte[]> CallAsync(TcpClient client, int type, params object[] fields)
    {
        var reply = await ExchangeAsync(client, [1, type, .. fields]);
        var error = BinaryPrimitives.ReadInt32BigEndian(reply.AsSpan(ReplyHeaderBytes - sizeof(int)));
        Assert.True(error == 0, $"ZooKeeper's request {type} for {fields[0]} failed with error {error}.");
        return reply[ReplyHeaderBytes..];
    }

    private static async Task<byte[]> ExchangeAsync(TcpClient client, params object[] fields)
    {
        using var timeout = new CancellationTokenSource(Eventually.Bound);
        var stream = client.GetStream();
        await stream.WriteAsync(Encode(fields.SelectMany(Encode).ToArray()), timeout.Token);
        var length = new byte[sizeof(int)];
        await stream.ReadExactlyAsync(length, timeout.Token);
        var reply = new byte[BinaryPrimitives.ReadInt32BigEndian(length)];
        await stream.ReadExactlyAsync(reply, timeout.Token);
        return reply;
    }

    private static byte[] Encode(object field) => field switch
    {
        bool flag => BitConverter.GetBytes(flag),
        int number => BitConverter.GetBytes(IPAddress.HostToNetworkOrder(number)),
        long number => BitConverter.GetBytes(IPAddress.HostToNetworkOrder(number)),
        string text => Encode(Encoding.UTF8.GetBytes(text)),
        byte[] bytes => [.. Encode(bytes.Length), .. bytes],
        _ => throw new ArgumentException($"ZooKeeper has no field of the type {field.GetType()}.", nameof(field)),
    };

    private static IEnumerable<string> Names(byte[] list)
    {
        for (var at = sizeof(int); at < list.Length;)
        {
            var length = BinaryPrimitives.ReadInt32BigEndian(list.AsSpan(at));
            yield return Encoding.UTF8.GetString(list, at + sizeof(int), length);
            at += sizeof(int) + length;
        }
    }
}
