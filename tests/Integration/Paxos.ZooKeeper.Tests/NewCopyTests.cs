using System.Net;
using Akka.Event;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Platforms;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Protocol;
using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Server;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Tests;

/// <summary>When a server closes the connections of its clients: it gets a new copy of the tree, or hears nobody.</summary>
public sealed class NewCopyTests
{
    private const int TimeoutMs = 10_000;
    private const int TickMs = 2000;

    private readonly LocalTree local = new();
    private readonly Machine machine = new();
    private readonly ZooKeeperServer server;
    private long nowMs = 1_000_000;
    private bool hearsOthers = true;
    private string leader = "b";

    public NewCopyTests() => server = new ZooKeeperServer(
        machine,
        new Ensemble(Status),
        new ZooKeeperOptions(),
        new IPEndPoint(IPAddress.Loopback, 2181),
        new ServerLog(NoLogger.Instance),
        new Platform { Time = new VirtualTime(() => nowMs, (_, _) => { }) });

    [Fact]
    public void The_clients_must_connect_again_because_the_server_has_missed_events()
    {
        new LoggedTree().Replica.Serve(local);
        local.Add(Connect());
        new LoggedTree().Replica.Serve(local);
        Assert.Empty(local.Connections);
    }

    [Fact]
    public async Task After_a_sync_the_server_reads_the_new_copy()
    {
        await server.SyncAsync();
        var before = server.Status.Znodes;
        machine.Tree = new LoggedTree();
        machine.Tree.Create(machine.Tree.Open(), "/new");
        await server.SyncAsync();
        Assert.Equal(before + 1, server.Status.Znodes);
    }

    [Fact]
    public void A_client_is_not_served_if_its_session_may_have_ended_although_it_is_heard()
    {
        var connection = Connect();
        (connection.HeardAt, connection.LoggedAt) = (nowMs, nowMs);
        Assert.False(connection.MayHaveEnded(nowMs));
        nowMs += 2 * TimeoutMs;
        connection.HeardAt = nowMs;
        Assert.True(connection.MayHaveEnded(nowMs));
    }

    [Fact]
    public async Task After_a_pause_of_the_process_the_clients_stay_connected_until_the_node_could_hear_the_others()
    {
        await server.RoundAsync();
        Assert.Equal(ServingMode.Full, server.Mode);
        hearsOthers = false;
        nowMs += 4 * TickMs;
        await server.RoundAsync();
        Assert.Equal(ServingMode.Full, server.Mode);

        hearsOthers = true;
        await server.RoundAsync();
        hearsOthers = false;
        for (var waitedMs = 0; waitedMs < TickMs; waitedMs += TickMs / 8)
        {
            Assert.Equal(ServingMode.Full, server.Mode);
            nowMs += TickMs / 8;
            await server.RoundAsync();
        }
        Assert.Equal(ServingMode.None, server.Mode);
    }

    [Fact]
    public async Task After_a_long_pause_the_clients_do_not_read_an_old_copy()
    {
        await server.RoundAsync();
        hearsOthers = false;
        nowMs += 6 * TickMs;
        await server.RoundAsync();
        Assert.Equal(ServingMode.None, server.Mode);
    }

    // Otherwise a recursive watch on the root would get an event for /zookeeper/config, although no member has changed.
    [Fact]
    public async Task The_server_of_the_leader_writes_the_members_before_it_serves_its_first_client()
    {
        List<(CommandKind, ServingMode)> applied = [];
        leader = "a";
        machine.BeforeApply = kind => applied.Add((kind, server.Mode));

        await server.RoundAsync();

        Assert.Equal([(CommandKind.SetMembers, ServingMode.None)], applied);
        Assert.Equal(ServingMode.Full, server.Mode);
    }

    // If too many bytes wait for the log, it refuses more, and the server closes the connections.
    [Fact]
    public void One_client_does_not_fill_the_log_with_its_writes()
    {
        var write = new ClientRequest(1, RequestType.SetData, new byte[1024], ArrivedAtMs: 0);
        Connect().Receive([.. Enumerable.Repeat(write, 4000)]);
        Assert.InRange(machine.WaitingBytes, 1, 600 * 1024);
    }

    [Fact]
    public void No_event_follows_the_reply_after_which_the_connection_is_closed()
    {
        var link = new Link { Waiting = [] };
        var connection = Connect(link);
        connection.Receive([new ClientRequest(1, (RequestType)99, [], ArrivedAtMs: 0)]);
        connection.Send(TreeEventType.Created, "/n");
        Assert.Single(link.Waiting)();
        // The length and the header of the reply.
        Assert.Equal(4 + 16, link.SentBytes);
    }

    private NodeStatus Status()
    {
        var self = new MemberStatus(new NodeId("a"), default, "a:4053", null);
        var group = new GroupStatus(ZooKeeperSetup.Name, hearsOthers, [self], []) { Leader = hearsOthers ? new NodeId(leader) : null };
        return new NodeStatus("", new NodeId("a"), null, NodeState.Running, null, [group], []);
    }

    private Connection Connect(Link? link = null) =>
        new(server, local, link ?? new Link(), new SessionResult(1, 1, TimeoutMs, [], 0), isReadOnly: false);

    private sealed class Link : IClientLink
    {
        public IPEndPoint Address { get; } = new(IPAddress.Loopback, 40000);

        /// <summary>Work that the test runs later. Null: work runs at once.</summary>
        public List<Action>? Waiting { get; init; }

        public int SentBytes { get; private set; }

        public Task<bool> ReadAllAsync(List<ClientRequest> requests) => Task.FromResult(false);

        public Task SendAsync(ReadOnlyMemory<byte> frames) => Task.FromResult(SentBytes += frames.Length);

        public void Start(Func<Task> work)
        {
            if (Waiting is null)
                _ = work();
            else
                Waiting.Add(() => work());
        }

        public void Close()
        {
        }
    }

    /// <summary>Answers questions from one copy of the tree.</summary>
    private sealed class Machine : IReplicatedMachine<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>
    {
        public LoggedTree Tree { get; set; } = new();

        /// <summary>Null: no command ends.</summary>
        public Action<CommandKind>? BeforeApply { get; set; }

        /// <summary>The size of the commands that have not ended.</summary>
        public int WaitingBytes { get; private set; }

        public string Name => ZooKeeperSetup.Name;

        public Task<TAnswer> QueryAsync<TMachine, TAnswer>(Func<TMachine, TAnswer> question, Consistency consistency, CancellationToken ct)
            where TMachine : StateMachine<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> =>
            Task.FromResult(question((TMachine)(object)Tree.Replica));

        public Task<ReadOnlyMemory<byte>> ApplyAsync(ReadOnlyMemory<byte> command, string? idempotencyKey, CancellationToken ct)
        {
            if (BeforeApply is { } observer)
            {
                observer((CommandKind)command.Span[0]);
                return Task.FromResult(Tree.Apply(command));
            }
            WaitingBytes += command.Length;
            return new TaskCompletionSource<ReadOnlyMemory<byte>>().Task;
        }

        public Task<ReadOnlyMemory<byte>> QueryAsync(ReadOnlyMemory<byte> question, Consistency consistency, CancellationToken ct) =>
            throw new NotSupportedException();

        public IAsyncEnumerable<MachineEvent<ReadOnlyMemory<byte>>> WatchAsync(
            string topic, bool isPrefix, WatchPosition? after, WatchOptions options, CancellationToken ct) =>
            throw new NotSupportedException();

        public Task<IMachineSession<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> OpenSessionAsync(TimeSpan timeout, CancellationToken ct) =>
            throw new NotSupportedException();
    }
}
