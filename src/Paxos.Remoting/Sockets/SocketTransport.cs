using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote;
using Akka.Remote.Transport;
using Paxos.Remoting.Security;
using Paxos.Remoting.Sockets;
using Paxos.Remoting.Wire;

namespace Paxos.Remoting;

/// <summary>
/// A transport for Akka.Remote that replaces the one based on DotNetty. It has the same settings and sends the same bytes, so systems with
/// either transport understand each other.
/// </summary>
/// <remarks>tests/Benchmarks/compare measures its gain against the system ours-dotnetty.</remarks>
[SuppressMessage("Performance", "CA1812", Justification = "Akka makes it, by the name in remoting.conf.")]
[SuppressMessage("Design", "CA1001", Justification = "Akka ends it by Shutdown.")]
internal sealed class SocketTransport : Transport
{
    // Without a pause, the loop would use a whole CPU while accepting fails.
    private static readonly TimeSpan PauseAfterFailedAccept = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan CertificateCheckInterval = TimeSpan.FromSeconds(10);

    private readonly TransportSettings settings;

    // Null: no connection uses TLS.
    private readonly Tls? tls;
    private readonly bool opensTls;
    private readonly bool usesIncoming;
    private readonly LogThrottle failures;
    private readonly PeriodicTimer certificateChecks = new(CertificateCheckInterval);
    private readonly ConnectionLimit limit;
    private readonly Newcomers newcomers;
    private readonly TimeSpan handshakeTimeout;
    private readonly ConcurrentDictionary<Connection, bool> connections = new(ReferenceEqualityComparer.Instance);
    private readonly TaskCompletionSource<IAssociationEventListener> listener = new();
    private Address? local;
    private Socket? server;
    private volatile bool isShutDown;

    public SocketTransport(ActorSystem system, Config config)
    {
        System = system;
        Config = config;
        Claims = new AddressClaims(system);
        settings = new TransportSettings(SingleNode.Apply(system.Settings.Config, ClientAddress.Apply(system, config)));
        MaximumPayloadBytes = settings.MaxFrameBytes;
        Log = Logging.GetLogger(system, typeof(SocketTransport));
        failures = new LogThrottle(LogThrottle.TenMinutes, Warn);
        var counts = PortCounts.Of(system);
        var limits = new PortLimits(system.Settings.Config);
        limit = new ConnectionLimit(PortCounts.Nodes, limits.MaxConnections, limits.MaxConnectionsPerAddress, PortLimits.Path, counts, Warn);
        newcomers = new Newcomers(
            limits.MaxHandshakes,
            connection => limit.IsNode(connection.Client!),
            counts.RefusalsOf(PortCounts.Nodes, "max-handshakes"),
            Warn);
        var tlsSettings = new TlsSettings(system, config);
        opensTls = tlsSettings.IsOn;
        usesIncoming = system.Settings.Config.GetBoolean("akka.remote.use-passive-connections", true);
        handshakeTimeout = tlsSettings.HandshakeTimeout;
        // As with DotNetty's transport.
        SchemeIdentifier = opensTls && !tlsSettings.KeepsAddresses ? "ssl.tcp" : "tcp";
        if (tlsSettings.IsOn || tlsSettings.AcceptsBoth)
            tls = new Tls(system, tlsSettings, Log);
        if (system.Settings.Config.GetStringList("akka.remote.enabled-transports").Count == 1)
            Attachments.Support(system);
    }

    public ILoggingAdapter Log { get; }

    public AddressClaims Claims { get; }

    public override bool IsResponsibleFor(Address remote) => true;

    public override async Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        if (System.Settings.Setup.Get<ListenGuard>() is { HasValue: true, Value: var guard } && !guard.MayListen(System))
            return (new Address(SchemeIdentifier, System.Name, "not-listening", 0), listener);
        if (tls is not null)
        {
            await tls.CheckFilesAsync().ConfigureAwait(false);
            _ = CheckCertificatesAsync(tls.Credentials);
        }
        try
        {
            var ip = await ResolveAsync(settings.Host).ConfigureAwait(false);
            server = new Socket(ip.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            if (ip.Equals(IPAddress.IPv6Any))
                server.DualMode = true;
            if (settings.ReusesAddress)
                server.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
            server.Bind(new IPEndPoint(ip, settings.Port));
            server.Listen(settings.Backlog);
        }
        catch (SocketException e)
        {
            server?.Dispose();
            throw new RemoteTransportException($"{settings.Host}:{settings.Port}: {e.Message}.", e);
        }
        var port = settings.PublicPort ?? ((IPEndPoint)server.LocalEndPoint!).Port;
        local = new Address(SchemeIdentifier, System.Name, HostIn(settings.PublicHost), port);
        AddressQuery.Support(this);
        // Akka.Remote must first set the listener for the connections.
        _ = listener.Task.ContinueWith(
            named => new Thread(() => Accept(named.Result)) { IsBackground = true, Name = "paxos-remoting-accept" }.UnsafeStart(),
            CancellationToken.None, TaskContinuationOptions.OnlyOnRanToCompletion, TaskScheduler.Default);
        CreatorCheckExemption.InstallIfNeeded((ExtendedActorSystem)System);
        HandoffWatch.Start(this);
        AbandonedConnections.Start((ExtendedActorSystem)System);
        return (local, listener);
    }

    public override async Task<AssociationHandle> Associate(Address remoteAddress)
    {
        var readOnly = ReadOnlyFrom(remoteAddress);
        try
        {
            var isUrgent = readOnly.Count > 0 && PeerLink.ConnectTimeout < settings.ConnectTimeout;
            var timeout = isUrgent ? PeerLink.ConnectTimeout : (TimeSpan?)null;
            var connection = await AssociateAsync(remoteAddress, ip: null, timeout).ConfigureAwait(false);
            connection.IsOpenedByAkka = true;
            return connection;
        }
        catch (InvalidAssociationException)
        {
            // A system behind NAT can be reached only on its own connection. Akka.Remote writes to that only if it has no writer when the
            // connection arrives. This failure ends the writer, so the other system must connect again.
            ReadOnlyFrom(remoteAddress).ForEach(connection => connection.Close());
            throw;
        }
    }

    /// <exception cref="SocketException">The host is unknown.</exception>
    public async Task<IPAddress> FindAsync(Address remote) => Reachable(await ResolveAsync(remote.Host!).ConfigureAwait(false));

    /// <param name="ip">Null: the host is looked up.</param>
    /// <param name="timeout">Null: that of the settings.</param>
    public async Task<Connection> AssociateAsync(Address remoteAddress, IPAddress? ip, TimeSpan? timeout = null)
    {
        try
        {
            var target = new IPEndPoint(ip ?? await FindAsync(remoteAddress).ConfigureAwait(false), remoteAddress.Port!.Value);
            // Only members get connections from here, because apps open their own. If this attempt fails, the member may still connect.
            limit.AddNode(target.Address);
            // The calls block, so they need a thread of their own.
            return await Task.Factory.StartNew(
                () => Open(Connect(target, timeout ?? settings.ConnectTimeout), remoteAddress, client: null),
                CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).ConfigureAwait(false);
        }
        catch (AuthenticationException e)
        {
            LogFailure($"to {remoteAddress.Host}:{remoteAddress.Port}", e.Message);
            throw new InvalidAssociationException($"{remoteAddress}: {e.Message}");
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // Without an inner exception, because Akka.Remote would log only that there is one.
            throw new InvalidAssociationException($"{e.Message} {remoteAddress}");
        }
    }

    public override Task<bool> Shutdown()
    {
        isShutDown = true;
        certificateChecks.Dispose();
        server?.Dispose();
        foreach (var connection in connections.Keys)
            connection.Close();
        return Task.FromResult(true);
    }

    /// <summary>Returns the connections that Akka.Remote has opened to another system.</summary>
    public List<Connection> ConnectionsTo(Address other) =>
        [.. connections.Keys.Where(it => it.IsOpenedByAkka && (it.RemoteAddress.Host, it.RemoteAddress.Port) == (other.Host, other.Port))];

    public void Forget(Connection connection)
    {
        Claims.Forget(connection);
        if (!connections.TryRemove(connection, out _) || connection.Client is not { } client)
            return;
        newcomers.Remove(connection);
        limit.Leave(client);
    }

    /// <summary>The other side has sent its first message.</summary>
    public void Welcome(Connection connection) => newcomers.Remove(connection);

    /// <param name="which">Such as "from 10.0.0.1". It must be the same for each attempt of a peer.</param>
    public void LogFailure(string which, string reason)
    {
        // Garbage contains different numbers each time.
        var key = which + string.Concat(reason.Where(character => !char.IsAsciiDigit(character)));
        failures.Warn($"A connection {which} has failed, because {reason.TrimEnd('.')}.", key);
    }

    // Akka.Remote asks for a connection only if it does not write to those that it reads.
    private List<Connection> ReadOnlyFrom(Address other) =>
        usesIncoming ? Claims.ConnectionsFrom(other).FindAll(connection => connection.IsReadByAkka) : [];

    // Not with Akka's scheduler, whose only thread must not wait for files.
    private async Task CheckCertificatesAsync(Credentials credentials)
    {
        await Task.Yield();
        do
        {
            credentials.Check(failures);
        }
        while (await certificateChecks.WaitForNextTickAsync().ConfigureAwait(false));
    }

    private void Warn(string warning) => Log.Warning("{0}", warning);

    // Not ConnectAsync, because after one asynchronous call on a socket, .NET wakes another thread for each later packet.
    private static Socket Connect(IPEndPoint target, TimeSpan within)
    {
        var socket = new Socket(target.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        using var timeout = new CancellationTokenSource(within);
        using var late = timeout.Token.Register(socket.Dispose);
        try
        {
            socket.Connect(target);
            return socket;
        }
        catch
        {
            socket.Dispose();
            if (timeout.IsCancellationRequested)
                throw new SocketException((int)SocketError.TimedOut);
            throw;
        }
    }

    private void Accept(IAssociationEventListener told)
    {
        var guard = DescriptorGuard.ForRemoting(Warn);
        using var silent = new SilentConnections(server!, handshakeTimeout);
        while (!isShutDown)
        {
            try
            {
                var ready = silent.Next(out var hasNew);
                ready.ForEach(socket => Begin(socket, told));
                if (hasNew)
                    silent.Accept(socket => guard.Admits(socket) && limit.TryEnter(ClientOf(socket).Address));
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                // The other side has closed the connection already, or no file descriptors are free.
                if (!isShutDown)
                {
                    Log.Warning("An incoming connection could not be accepted: {0}.", e.Message);
                    Thread.Sleep(PauseAfterFailedAccept);
                }
            }
        }
    }

    // Akka.Remote hears of a connection only after the TLS handshake, because strangers must not cost it anything.
    private void Begin(Socket socket, IAssociationEventListener told)
    {
        var remote = ClientOf(socket);
        if (socket.Available == 0)
        {
            // If the other side has closed the connection, it has only tested whether this port is open.
            if (!socket.Poll(0, SelectMode.SelectRead))
                LogFailure($"from {HostIn(remote.Address.ToString())}", tls is null ? "it has sent nothing" : SocketStream.Late(handshakeTimeout));
            socket.Dispose();
            limit.Leave(remote.Address);
        }
        else if (TryOpen(socket, remote) is not { } connection)
        {
            limit.Leave(remote.Address);
        }
        else if (tls is null)
        {
            told.Notify(new InboundAssociation(connection));
        }
        else
        {
            new Thread(() => Authenticate(connection, told)) { IsBackground = true, Name = "paxos-remoting-handshake" }.UnsafeStart();
        }
    }

    private static void Authenticate(Connection connection, IAssociationEventListener told)
    {
        if (connection.TryAccept())
            told.Notify(new InboundAssociation(connection));
    }

    private static IPEndPoint ClientOf(Socket socket) => (IPEndPoint)socket.RemoteEndPoint!;

    // Null: the other side has closed the connection.
    private Connection? TryOpen(Socket socket, IPEndPoint remote)
    {
        try
        {
            var connection = Open(socket, new Address(SchemeIdentifier, System.Name, HostIn(remote.Address.ToString()), remote.Port), remote.Address);
            newcomers.Add(connection);
            return connection;
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            return null;
        }
    }

    /// <param name="client">Null: this system has opened the connection.</param>
    private Connection Open(Socket socket, Address remote, IPAddress? client)
    {
        TlsSocket? secured = null;
        var silence = new SilenceLimit(System) { Peer = client is null ? (remote.Host!, remote.Port!.Value) : null };
        try
        {
            settings.ApplyTo(socket);
            socket.Blocking = false;
            if (tls is not null && (client is not null || opensTls))
                secured = new TlsSocket(tls, socket, silence);
            // If the other system has opened the connection, TryAccept does this.
            if (client is null)
                secured?.Connect(remote.Host!, remote.Port!.Value);
        }
        catch
        {
            secured?.Dispose();
            socket.Dispose();
            throw;
        }
        var connection = new Connection(this, socket, secured, silence, local!, remote) { Client = client };
        connections[connection] = true;
        if (isShutDown)
            connection.Close();
        return connection;
    }

    private async Task<IPAddress> ResolveAsync(string host)
    {
        if (IPAddress.TryParse(host, out var ip))
            return ip;
        var all = await Dns.GetHostAddressesAsync(host).ConfigureAwait(false);
        return Array.Find(all, address => address.AddressFamily == settings.PreferredFamily) ?? all.FirstOrDefault()
            ?? throw new SocketException((int)SocketError.HostNotFound);
    }

    // A system on this machine may call itself 0.0.0.0. The loopback address reaches it.
    private static IPAddress Reachable(IPAddress ip) =>
        ip.Equals(IPAddress.Any) ? IPAddress.Loopback : ip.Equals(IPAddress.IPv6Any) ? IPAddress.IPv6Loopback : ip;

    // An Akka address has IPv6 in brackets.
    private static string HostIn(string host) => host.Contains(':') && !host.StartsWith('[') ? $"[{host}]" : host;
}
