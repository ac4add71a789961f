using System.Net;
using System.Net.Sockets;
using System.Text;
using Akka.Configuration;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Settings;
using Paxos.Actors.StateMachines;
using Paxos.Remoting;
using Paxos.Remoting.Security;
using Paxos.Remoting.Sockets;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Server;

/// <summary>Accepts the connections of ZooKeeper's clients on one node, with TLS and without.</summary>
internal sealed class ClientListener : IAsyncDisposable
{
    private static readonly TimeSpan AcceptRetryDelay = TimeSpan.FromMilliseconds(100);

    private readonly List<TcpListener> listeners = [];
    private readonly CancellationTokenSource ending = new();
    private readonly ConnectionLimit limit;
    private readonly DescriptorGuard descriptors;
    private readonly ZooKeeperMeter meter;
    private readonly List<Task> accepting = [];

    /// <param name="certificates">Null: there is no port with TLS.</param>
    private ClientListener(ZooKeeperServer server, PaxosExtension paxos, ServerCertificates? certificates)
    {
        Server = server;
        limit = new ConnectionLimit(
            PortCounts.ZooKeeper,
            server.Options.MaxConnections,
            server.Options.MaxConnectionsPerAddress,
            "paxos.zookeeper",
            paxos.Ports,
            server.Log.Warn);
        descriptors = DescriptorGuard.ForZooKeeper(server.Log.Warn);
        Listen(server.Address, server.Options.Address, null);
        Listen(server.SecureAddress, server.Options.SecureAddress, certificates);
        meter = new ZooKeeperMeter(paxos, () => server.Status);
        _ = server.RunAsync(ending.Token);
    }

    public ZooKeeperServer Server { get; }

    /// <exception cref="PaxosConfigurationException">The server cannot listen on an address, or has no certificate.</exception>
    public static async Task<ClientListener> StartAsync(PaxosExtension paxos, ZooKeeperOptions options, CancellationToken ct)
    {
        foreach (var port in options.OpenPorts)
            OpenPort.Check(paxos.Settings, port, paxos.Logger);
        var machine = paxos.StateMachine<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>(ReplicatedTree.Group);
        var server = new ZooKeeperServer(
            machine,
            new Ensemble(() => paxos.Status),
            options,
            await ResolveAsync(options.Address, ct).ConfigureAwait(false),
            new ServerLog(paxos.Logger, paxos.Ports),
            paxos.Settings.Platform,
            paxos.Settings.Buffers.Clients)
        {
            DataDirectory = new DirectoryInfo(paxos.Settings.DataDirectory),
            QuotaBytes = paxos.Settings.QuotaBytes,
            AtomicBroadcast = ((ReplicatedMachine<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>)machine).WithInlineContinuations(),
            SecureAddress = await ResolveAsync(options.SecureAddress, ct).ConfigureAwait(false),
        };
        return new ClientListener(server, paxos, server.SecureAddress is null ? null : CertificatesOf(paxos));
    }

    public async ValueTask DisposeAsync()
    {
        await ending.CancelAsync().ConfigureAwait(false);
        Stop();
        meter.Dispose();
        Server.CloseAll();
        await Task.WhenAll(accepting).ConfigureAwait(false);
    }

    private static async Task<IPEndPoint?> ResolveAsync(string address, CancellationToken ct) =>
        address.Length == 0 ? null : await ListenAddress.ResolveAsync(address, ct).ConfigureAwait(false);

    private static ServerCertificates CertificatesOf(PaxosExtension paxos)
    {
        try
        {
            return ServerCertificates.Of("ZooKeeper", paxos.System, paxos.Logger);
        }
        catch (ConfigurationException e)
        {
            throw new PaxosConfigurationException($"paxos.zookeeper.secure-address: {e.Message}", e);
        }
    }

    private void Listen(IPEndPoint? address, string text, ServerCertificates? certificates)
    {
        if (address is null)
            return;
        var listener = new TcpListener(address);
        listeners.Add(listener);
        try
        {
            listener.Start(backlog: 1024);
        }
        catch (SocketException e)
        {
            ending.Cancel();
            Stop();
            throw ListenAddress.Wrong(text, $"but the node cannot listen on it: {e.Message}", e);
        }
        accepting.Add(AcceptAsync(listener, certificates));
    }

    private void Stop()
    {
        foreach (var listener in listeners)
            listener.Stop();
    }

    private async Task AcceptAsync(TcpListener listener, ServerCertificates? certificates)
    {
        while (!ending.IsCancellationRequested)
        {
            try
            {
                _ = ServeAsync(await listener.AcceptSocketAsync(ending.Token).ConfigureAwait(false), certificates);
            }
            catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException or SocketException)
            {
                if (ending.IsCancellationRequested)
                    return;
                Server.Log.OnAcceptFailed(e);
                await Task.Delay(AcceptRetryDelay, Server.Time).ConfigureAwait(false);
            }
        }
    }

    private async Task ServeAsync(Socket socket, ServerCertificates? certificates)
    {
        using (socket)
        {
            try
            {
                if (!descriptors.Admits(socket))
                    return;
                socket.NoDelay = true;
                var address = ((IPEndPoint)socket.RemoteEndPoint!).Address;
                if (!limit.TryEnter(address))
                    return;
                try
                {
                    await ServeAsync(new ClientStream(socket, certificates)).ConfigureAwait(false);
                }
                finally
                {
                    limit.Leave(address);
                }
            }
            catch (Exception e) when (e
                is SocketException or IOException or ObjectDisposedException or PaxosException and not CommandFailedException)
            {
                // The client has gone, or must try another server.
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                Server.Log.OnBug(e);
            }
        }
    }

    private async Task ServeAsync(ClientStream client)
    {
        await using (client.ConfigureAwait(false))
        {
            var input = Server.Memory.Buffers.NewPart();
            var reader = new FrameReader(
                client.Stream, Server.Options.MaxRequestBytes, bytes => Server.Memory.TryHold(input, bytes, client.Address));
            try
            {
                if (await ReadHelloAsync(client, reader).ConfigureAwait(false) is { } hello)
                    await Server.ServeAsync(new SocketLink(client, reader), hello).ConfigureAwait(false);
            }
            catch (FormatException e) when (!reader.IsTooLong)
            {
                Server.Log.OnGarbage(client.Address.Address, e.Message);
            }
            catch (FormatException e)
            {
                Server.Log.OnLimit("max-request-bytes", $"{client.Address.Address} has sent too much at once. {e.Message}");
            }
            finally
            {
                input.Close();
            }
        }
    }

    // Null: the client has sent a four-letter word, or has gone.
    private async Task<byte[]?> ReadHelloAsync(ClientStream client, FrameReader reader)
    {
        using var timer = Server.Time.CreateTimer(
            _ =>
            {
                Server.Log.OnLimit("first-request-within", "A connection without a request is closed");
                client.Close();
            },
            null,
            TimerLimits.Clamp(Server.Options.FirstRequestWithin),
            Timeout.InfiniteTimeSpan);
        if (!await client.AuthenticateAsync(Server.Options.NeedsCertificate).ConfigureAwait(false))
            return null;
        if (await reader.ReadWordAsync().ConfigureAwait(false) is not { } word)
            return await reader.ReadAsync().ConfigureAwait(false);
        if (word[0] == ClientStream.FirstByteOfTls)
        {
            Server.Log.OnTls(client.Address.Address);
            return null;
        }
        var mask = Server.Words.NeedsArgument(word) ? await reader.ReadArgumentAsync().ConfigureAwait(false) : null;
        // "dirs" and "hash" can be slow, so the thread pool makes the answer. Other clients need this thread.
        if (await Task.Run(() => Server.Words.Answer(word, mask)).ConfigureAwait(false) is { } answer)
            await client.Stream.WriteAsync(Encoding.UTF8.GetBytes(answer)).ConfigureAwait(false);
        return null;
    }
}
