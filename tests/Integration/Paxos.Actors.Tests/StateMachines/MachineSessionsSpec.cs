using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>A lock service as a state machine: locks belong to sessions.</summary>
[Trait("Tier", "ci")]
public sealed class MachineSessionsSpec
{
    private static readonly PaxosSetup Setup = PaxosSetup.Empty.WithMachine("locks", () => new Locks());

    [Fact]
    public Task A_lock_is_free_when_the_session_of_its_owner_ends() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartedAsync();
        await using var alice = await LocksOn(cluster, "a").OpenSessionAsync(TimeSpan.FromMinutes(5));
        var bob = await LocksOn(cluster, "b").OpenSessionAsync(TimeSpan.FromMinutes(5));
        Assert.Equal(new Owner(bob.Number, "5 min"), await bob.ApplyAsync(new Acquire("door")));
        Assert.Equal(bob.Number, (await alice.ApplyAsync(new Acquire("door")))!.Session);
        Assert.Equal(bob.Number, (await LocksOn(cluster, "c").QueryAsync(new Acquire("door"))).Session);

        await using var events = LocksOn(cluster, "c").WatchAsync("door").GetAsyncEnumerator();
        Assert.True(await events.MoveNextAsync());
        Assert.True(events.Current.IsReset);
        await bob.DisposeAsync();
        Assert.True(await events.MoveNextAsync());
        Assert.Equal((false, "door", Nobody), (events.Current.IsReset, events.Current.Topic, events.Current.Notification));
        await Eventually.HoldsAsync(() => bob.Ended.IsCancellationRequested, () => "the session does not say that it has ended");
        await Assert.ThrowsAsync<ObjectDisposedException>(() => bob.ApplyAsync(new Acquire("door")));
        Assert.Equal(alice.Number, (await alice.ApplyAsync(new Acquire("door"))).Session);

        // Also at another node, a watch continues after its last event.
        await foreach (var later in LocksOn(cluster, "a").WatchAsync("d", isPrefix: true, after: WatchPosition.EndOf(events.Current.Index)))
        {
            Assert.Equal((false, "door", alice.Number), (later.IsReset, later.Topic, later.Notification!.Session));
            break;
        }
    });

    [Fact]
    public Task Each_session_has_a_timeout_of_its_own() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartedAsync();
        var timeout = TimeSpan.FromSeconds(30);
        var isShort = await LocksOn(cluster, "a").OpenSessionAsync(timeout);
        var isLong = await LocksOn(cluster, "a").OpenSessionAsync(TimeSpan.FromHours(12));
        await isShort.ApplyAsync(new Acquire("short"));
        await isLong.ApplyAsync(new Acquire("long"));
        // The node must keep the session alive.
        await VirtualTime.DelayAsync(timeout * 2);
        Assert.Equal(isShort.Number, (await isShort.ApplyAsync(new Acquire("short"))).Session);

        cluster.Network.Isolate("a");
        // The owner must know before another session can get the lock.
        await cluster.UntilAsync(() => isShort.Ended.IsCancellationRequested, "the node notices that its session may end", within: timeout);
        Assert.Equal(isShort.Number, (await LocksOn(cluster, "b").QueryAsync(new Acquire("short"))).Session);
        // The time before the election of a new leader does not count.
        await cluster.UntilAsync(
            async () => await LocksOn(cluster, "b").QueryAsync(new Acquire("short")) == Nobody, "the session ends", within: timeout);
        Assert.Equal(isLong.Number, (await LocksOn(cluster, "b").QueryAsync(new Acquire("long"))).Session);
        cluster.Network.Heal();
        await Assert.ThrowsAsync<SessionExpiredException>(() => isShort.ApplyAsync(new Acquire("short")));
        Assert.Equal(isLong.Number, (await isLong.ApplyAsync(new Acquire("long"))).Session);
    });

    [Fact]
    public Task A_session_outlives_a_snapshot_and_restarts_of_the_other_nodes() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartedAsync("paxos.log.snapshot-every-slots = 5\npaxos.log.retain-slots = 2");
        await using var session = await LocksOn(cluster, "a").OpenSessionAsync(TimeSpan.FromMinutes(5));
        for (var i = 0; i < 20; i++)
            await session.ApplyAsync(new Acquire($"door {i}"));
        await cluster.CrashAsync("b");
        cluster.Start("b");
        await cluster["b"].ReadyAsync();
        Assert.Equal(new Owner(session.Number, "5 min"), await LocksOn(cluster, "b").QueryAsync(new Acquire("door 7")));
        Assert.False(session.Ended.IsCancellationRequested);
    });

    [Fact]
    public async Task A_listener_serves_the_machine_with_a_session_for_each_connection()
    {
        var port = FreePorts.Take(1)[0];
        var setup = Setup.WithListener((paxos, ct) => LockServer.StartAsync(port, paxos.StateMachine<Acquire, Owner>("locks")));
        await using (var cluster = await PaxosCluster.StartAsync(nodes: 1, SpecJournal.Default, setup))
        {
            await cluster["a"].ListeningAsync();
            using var second = new TcpClient("127.0.0.1", port);
            string owner;
            using (var first = new TcpClient("127.0.0.1", port))
            {
                owner = await AskAsync(first);
                Assert.Equal(owner, await AskAsync(second));
            }
            await Eventually.HoldsAsync(async () => await AskAsync(second) != owner, () => "the lock stays with a connection that is closed");
            await cluster.StopAsync("a");
        }
        Assert.Throws<SocketException>(() => new TcpClient("127.0.0.1", port));

        static async Task<string> AskAsync(TcpClient connection)
        {
            await connection.GetStream().WriteAsync("door\n"u8.ToArray());
            return (await new StreamReader(connection.GetStream()).ReadLineAsync())!;
        }
    }

    [Fact]
    public Task A_listener_that_can_not_start_is_reported_by_the_wait_for_the_node() => VirtualTime.RunAsync(async () =>
    {
        var setup = PaxosSetup.Empty.WithListener((_, _) => throw new SocketException((int)SocketError.AddressAlreadyInUse));
        await using var cluster = Simulated.Create(nodes: 1, setup: setup);
        await Assert.ThrowsAsync<SocketException>(() => cluster.Start("a").ReadyAsync());
    });

    [Fact]
    public Task Bad_arguments_are_refused() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartedAsync();
        var locks = LocksOn(cluster, "a");
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => locks.OpenSessionAsync(TimeSpan.FromMilliseconds(999)));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => locks.OpenSessionAsync(TimeSpan.FromDays(2)));
        await using var session = await locks.OpenSessionAsync(TimeSpan.FromMinutes(5));
        await Assert.ThrowsAsync<ArgumentException>(() => session.ApplyAsync(new Acquire("")));
        var failed = await Assert.ThrowsAsync<CommandFailedException>(() => locks.QueryAsync(new Acquire("what?")));
        Assert.Equal("No such question.", failed.Message);
    });

    private static Owner Nobody => new(0, "");

    private static IReplicatedMachine<Acquire, Owner> LocksOn(SimulatedCluster cluster, string node) =>
        cluster[node].StateMachine<Acquire, Owner>("locks");

    private static Task<SimulatedCluster> StartedAsync(string settings = "") => Simulated.StartAsync(settings, setup: Setup);

    /// <summary>Each line is the name of a lock. The answer is the number of the session that has it.</summary>
    private sealed class LockServer(TcpListener listener) : IAsyncDisposable
    {
        public static Task<IAsyncDisposable> StartAsync(int port, IReplicatedMachine<Acquire, Owner> locks)
        {
            var listener = new TcpListener(IPAddress.Loopback, port);
            listener.Start();
            _ = AcceptAsync(listener, locks);
            return Task.FromResult<IAsyncDisposable>(new LockServer(listener));
        }

        public ValueTask DisposeAsync()
        {
            listener.Dispose();
            return ValueTask.CompletedTask;
        }

        private static async Task AcceptAsync(TcpListener listener, IReplicatedMachine<Acquire, Owner> locks)
        {
            while (true)
                _ = ServeAsync(await listener.AcceptTcpClientAsync(), locks);
        }

        private static async Task ServeAsync(TcpClient connection, IReplicatedMachine<Acquire, Owner> locks)
        {
            using var client = connection;
            await using var session = await locks.OpenSessionAsync(TimeSpan.FromMinutes(5));
            using var reader = new StreamReader(client.GetStream());
            while (await reader.ReadLineAsync() is { } name)
                await client.GetStream().WriteAsync(Encoding.UTF8.GetBytes($"{(await session.ApplyAsync(new Acquire(name))).Session}\n"));
        }
    }

    private sealed record Acquire(string Lock);

    /// <param name="Session">0: the lock is free.</param>
    private sealed record Owner(ulong Session, string Timeout);

    private sealed class Locks : StateMachine<Acquire, Owner>
    {
        private SortedDictionary<ulong, string> sessions = [];
        private SortedDictionary<string, ulong> owners = new(StringComparer.Ordinal);

        public override string? Refuse(Acquire command) => command.Lock.Length == 0 ? "The lock has no name." : null;

        public override Owner Apply(Acquire command, in Context context)
        {
            if (owners.TryAdd(command.Lock, context.Session))
                Notify(command.Lock, Query(command));
            return Query(command);
        }

        public override Owner Query(Acquire question)
        {
            if (question.Lock.EndsWith('?'))
                throw new InvalidOperationException("No such question.");
            return owners.TryGetValue(question.Lock, out var owner) ? new Owner(owner, sessions[owner]) : Nobody;
        }

        public override void OnSessionOpened(ulong session, TimeSpan timeout, in Context context) => sessions.Add(session, $"{timeout.TotalMinutes:0} min");

        public override void OnSessionClosed(ulong session, in Context context)
        {
            sessions.Remove(session);
            foreach (var (name, _) in owners.Where(each => each.Value == session).ToList())
            {
                owners.Remove(name);
                Notify(name, Nobody);
            }
        }

        public override Action<Stream> Freeze()
        {
            var frozen = new State(new(sessions), new(owners, StringComparer.Ordinal));
            return stream => JsonSerializer.Serialize(stream, frozen);
        }

        public override void Restore(Stream snapshot) => (sessions, owners) = JsonSerializer.Deserialize<State>(snapshot)!;

        private sealed record State(SortedDictionary<ulong, string> Sessions, SortedDictionary<string, ulong> Owners);
    }
}
