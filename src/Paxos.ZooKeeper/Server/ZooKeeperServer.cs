using System.Net;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Platforms;
using Paxos.Actors.Registers;
using Paxos.Actors.Settings;
using Paxos.Actors.StateMachines;
using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Server;

/// <summary>
/// Serves ZooKeeper's clients on one node. It has no sockets and no clock, so the simulator runs it too. <see cref="ClientListener"/>
/// accepts the connections.
/// </summary>
internal sealed class ZooKeeperServer
{
    private readonly IReplicatedMachine<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> machine;
    private readonly LocalTree local = new();
    private readonly SessionTracker tracker;
    private readonly Handshake handshake;

    /// <param name="address">The address on which clients connect without TLS. Null: there is none.</param>
    /// <param name="buffers">Null: those of a node with all memory of this process.</param>
    public ZooKeeperServer(
        IReplicatedMachine<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> machine,
        Ensemble ensemble,
        ZooKeeperOptions options,
        IPEndPoint? address,
        ServerLog serverLog,
        Platform platform,
        ClientBuffers? buffers = null)
    {
        (this.machine, Ensemble, Options, Address, Log, Platform) = (machine, ensemble, options, address, serverLog, platform);
        AtomicBroadcast = machine;
        Memory = new ClientMemory(options, serverLog, buffers ?? new ClientBuffers(MemoryBudget.OfProcess));
        GroupCommit = new GroupCommit(options.GroupCommitMinWrites, options.GroupCommitMaxDelay, local.Gate, Time);
        tracker = new SessionTracker(this, local, ensemble, machine);
        handshake = new Handshake(this, local);
        var report = new ServerReport(this, local);
        Words = new FourLetterWords(this, local, report);
        Commands = new AdminCommands(this, local, report);
    }

    public ZooKeeperOptions Options { get; }

    public IPEndPoint? Address { get; }

    /// <summary>The address on which clients connect with TLS. Null: there is none.</summary>
    public IPEndPoint? SecureAddress { get; init; }

    /// <summary>Null: the node is simulated.</summary>
    public DirectoryInfo? DataDirectory { get; init; }

    public Ensemble Ensemble { get; }

    public Platform Platform { get; }

    public TimeProvider Time => Platform.Time;

    public GroupCommit GroupCommit { get; }

    public ClientMemory Memory { get; }

    /// <summary>The log, which gives clients' writes to all nodes in one order. Its tasks may complete inside an actor.</summary>
    public IReplicatedMachine<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> AtomicBroadcast { get; init; }

    /// <summary>The size of the state that this node can hold. 0: no limit.</summary>
    public long QuotaBytes { get; init; }

    public ServerLog Log { get; }

    public FourLetterWords Words { get; }

    public AdminCommands Commands { get; }

    public ServingMode Mode => tracker.Mode;

    public long NowMs => (long)Time.GetElapsedTime(0).TotalMilliseconds;

    public ZooKeeperStatus Status
    {
        get
        {
            lock (local.Gate)
            {
                return new ZooKeeperStatus(
                    string.Join(", ", new[] { Address, SecureAddress }.OfType<IPEndPoint>()),
                    Mode == ServingMode.Full,
                    local.Connections.Count,
                    local.Watches.Count,
                    local.Tree?.Sessions.Count ?? 0,
                    local.Tree?.Tree.Count ?? 0);
            }
        }
    }

    /// <summary>Counts the requests of all connections. Callers must hold <see cref="TreeObserver.Gate"/>.</summary>
    public RequestCounts Counts { get; } = new();

    /// <summary>Keeps the sessions alive until the node ends.</summary>
    public Task RunAsync(CancellationToken ct) => tracker.RunAsync(ct);

    /// <inheritdoc cref="SessionTracker.RoundAsync"/>
    public Task RoundAsync() => tracker.RoundAsync();

    /// <summary>Passes a command of an import to the log. It can be repeated, also at another node, and is applied once.</summary>
    /// <returns>Why it was refused, or null.</returns>
    /// <exception cref="ArgumentException">It is not such a command.</exception>
    public async Task<string?> ImportAsync(ReadOnlyMemory<byte> command, CancellationToken ct)
    {
        // The command's kind, the import's id and the number of the part.
        const int KeyBytes = 1 + sizeof(long) + sizeof(int);
        if (command.Length < KeyBytes || (CommandKind)command.Span[0] is not (CommandKind.ImportPart or CommandKind.FinishImport))
            throw new ArgumentException("The body is not a part of an import. Use 'paxos zookeeper import'.");
        // TransientKeys recognizes this form.
        var key = "zookeeper-import-" + Convert.ToHexString(command.Span[..KeyBytes]);
        var reader = new RecordReader((await machine.ApplyAsync(command, key, ct).ConfigureAwait(false)).Span);
        return ImportResult.Read(ref reader).Refusal;
    }

    /// <summary>
    /// Returns a node of the tree and the names of its children, or null. Access control lists do not apply, so this is only for administrators.
    /// </summary>
    public async Task<(ZNode Node, List<string> Children)?> ReadAsync(string path, CancellationToken ct)
    {
        await SyncAsync().MayBeAbandoned().WaitAsync(ct).ConfigureAwait(false);
        lock (local.Gate)
            return local.Tree?.Tree is { } tree && tree.Find(path) is { } node ? (node, tree.ChildrenOf(path).ToList()) : null;
    }

    /// <summary>Serves a client until its connection ends.</summary>
    /// <param name="hello">The client's first frame.</param>
    /// <exception cref="FormatException">The client has sent something else than requests.</exception>
    /// <exception cref="PaxosException">The client must try another server.</exception>
    public async Task ServeAsync(IClientLink link, byte[] hello)
    {
        if (await handshake.ConnectAsync(link, hello).ConfigureAwait(false) is not { } connection)
            return;
        try
        {
            var requests = new List<ClientRequest>();
            while (await link.ReadAllAsync(requests).ConfigureAwait(false))
            {
                connection.HeardAt = NowMs;
                Task room;
                lock (local.Gate)
                {
                    // The process may have been paused.
                    if (connection.MayHaveEnded(NowMs))
                        return;
                    local.Contacts[connection.Session] = connection.HeardAt;
                    connection.Receive(requests);
                    room = connection.HasRoom;
                }
                requests.Clear();
                await room.ConfigureAwait(false);
            }
        }
        finally
        {
            // Replies to the last requests may still wait for their turn.
            var hasYielded = new TaskCompletionSource();
            link.StartShort(() => Task.FromResult(hasYielded.TrySetResult()));
            await hasYielded.Task.ConfigureAwait(false);
            lock (local.Gate)
                connection.Close();
        }
    }

    public Task<ReadOnlyMemory<byte>> ApplyAsync(CommandKind kind, IRecord command) =>
        machine.ApplyAsync(ReplicatedTree.Encode(kind, command));

    /// <summary>
    /// Returns when the copy of the tree that the server reads has everything that was acknowledged before the call. If the node has a new
    /// copy, the server uses it from now on.
    /// </summary>
    public Task SyncAsync() => machine.QueryAsync((ReplicatedTree tree) => tree.Serve(local), Consistency.Linearizable);

    /// <summary>A request has no known outcome, so the client must connect again and look for itself.</summary>
    public void OnFailed(Connection connection, Exception reason)
    {
        if (reason is not PaxosException or CommandFailedException)
            Log.OnBug(reason);
        lock (local.Gate)
            connection.Close();
    }

    public void CloseAll()
    {
        lock (local.Gate)
            local.CloseAll();
    }
}
