using Akka.Actor;
using Akka.Configuration;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Leases;
using Paxos.Actors.Log;
using Paxos.Actors.Registers;
using Paxos.Protocol;
using Paxos.Protocol.Leases;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;
using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Tree;
using Time = Paxos.TestKit.Clusters.VirtualTime;

namespace Paxos.ZooKeeper.Tests.Replay;

/// <summary>The data directory of a node whose logs have reached every limit, and have no snapshot.</summary>
internal sealed class RecordedLog(SimulatedCluster cluster, string settings) : IAsyncDisposable
{
    // Low, so that a short log reaches them.
    private const string Limits = """
        paxos.quota-bytes = 40000
        paxos.log { session-timeout = 6s, session-max-in-flight = 8, session-results-bytes = 300, digest-interval = 7 }
        paxos.log { idempotency-keep = 15s, idempotency-max = 4, idempotency-max-bytes = 2000 }
        paxos.zookeeper { address = "127.0.0.1:1", tick = 1s, clean-every = 3s }
        """;

    private const string Node = "a";

    // A command with a large result.
    private static readonly RegisterTransaction WriteAndRead = new()
    {
        Then = [RegisterStep.Put("written", new byte[1]), RegisterStep.Get("keyed")],
    };

    private readonly Dictionary<string, byte[]> files = [];

    public string Settings => settings;

    /// <param name="rules">The old log rules of the entries, or null. Replays always run without this cap.</param>
    public static async Task<RecordedLog> RecordAsync(string more, ulong? rules)
    {
        var settings = $"{SpecJournal.Segments}\n{Limits}\n{more}";
        var setup = rules is { } cap ? SetupOf(settings).WithRulesCap(cap) : SetupOf(settings);
        var log = new RecordedLog(await SimulatedCluster.StartAsync(settings: settings, setup: setup), settings);
        await log.RecordAsync();
        return log;
    }

    /// <summary>Returns the slot, the digest and the snapshot of each group after a replay. No peer is up, so no log grows.</summary>
    /// <param name="omitted">A file that the node starts without.</param>
    /// <exception cref="PaxosConfigurationException">The node refuses the change.</exception>
    public async Task<SortedDictionary<string, string>> ReplayAsync(string change, string? omitted = null)
    {
        var setup = SetupOf($"{settings}\n{change}");
        cluster.Wipe(Node);
        foreach (var (name, bytes) in files.Where(file => file.Key != omitted))
        {
            var file = new FileInfo(Path.Combine(cluster.DirectoryOf(Node), name));
            file.Directory!.Create();
            File.WriteAllBytes(file.FullName, bytes);
        }
        await cluster.DeployAsync(Node, setup, change);
        var logs = cluster[Node].Logs.All;
        await cluster.UntilAsync(() => logs.All(log => log.State.IsJournalRead), "the journals are read");
        await Time.DelayAsync(TimeSpan.FromMilliseconds(200));
        var states = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var log in logs)
        {
            var question = new StateQuestion();
            (await log.Client).Tell(new LogRead(question, IsLocal: true), ActorRefs.NoSender);
            states[$"{log.Group}"] = await question.Answered;
        }
        await cluster.CrashAsync(Node);
        return states;
    }

    public ValueTask DisposeAsync() => cluster.DisposeAsync();

    private static PaxosSetup SetupOf(string settings) =>
        PaxosSetup.Empty.WithTree(ZooKeeperOptions.Read(ConfigurationFactory.ParseString(settings))!);

    private async Task RecordAsync()
    {
        var paxos = cluster[Node];
        await UseKeysAsync(paxos.Registers);
        await UseSessionsAsync(paxos);
        await paxos.Registers.WriteAsync("expiring", new byte[1], ttl: TimeSpan.FromSeconds(5));
        var acquire = new LeaseCommand.Acquire("lease", "owner", Process: 1, TimeoutMs: 4000, Waits: false, Note: "");
        await ((ILeaseSource)paxos).Leases!.ApplyAsync(acquire.Encode(), null, default);
        await UseTreeAsync(paxos);
        var refused = await Assert.ThrowsAsync<NotAppliedException>(() => paxos.Registers.WriteAsync("large", new byte[50_000]));
        Assert.Equal(NotAppliedReason.QuotaExceeded, refused.Reason);

        await Time.DelayAsync(TimeSpan.FromSeconds(16));
        Assert.Null(await paxos.Registers.ReadAsync("expiring"));
        Assert.Null(await Tree(paxos).QueryAsync((ReplicatedTree tree) => tree.Tree.Find("/container")));
        // The log has forgotten the key, so another command may use it.
        await paxos.Registers.WriteAsync("other", new byte[1], idempotencyKey: "key 5");
        // A journal notes with a later write that an entry is chosen.
        for (var i = 0; i < 3; i++)
        {
            await paxos.Registers.WriteAsync("last", new byte[1]);
            await ApplyAsync(paxos, CommandKind.OpenSession, new OpenSession(1, 3100, [1]));
        }
        await Task.WhenAll(cluster.Names.Select(cluster.CrashAsync));
        var directory = cluster.DirectoryOf(Node);
        foreach (var file in Directory.GetFiles(directory, "*", SearchOption.AllDirectories))
            files[Path.GetRelativePath(directory, file)] = File.ReadAllBytes(file);
        Assert.DoesNotContain(files.Keys, name => name.EndsWith(".snapshot", StringComparison.Ordinal));
    }

    private static async Task UseKeysAsync(IRegisterStore registers)
    {
        // All rules forget a transient key early. From rules 13 on, the other keys stay as hashes.
        var first = await registers.WriteAsync("keyed", new byte[400], idempotencyKey: "paxos-retry-0");
        for (var i = 1; i <= 5; i++)
            await registers.TransactAsync(WriteAndRead, $"key {i}");
        Assert.NotEqual(first.Version, (await registers.WriteAsync("keyed", new byte[400], idempotencyKey: "paxos-retry-0")).Version);
    }

    // The session of b has a result that is too large to keep, and ends by its timeout. Another session runs too far ahead.
    private async Task UseSessionsAsync(PaxosExtension paxos)
    {
        await cluster["b"].Registers.TransactAsync(WriteAndRead);
        await cluster.RestartAsync("b");
        await cluster.ReadyAsync();
        var calls = new LogCalls(paxos.Logs.Membership, paxos.Settings);
        var session = new CanonicalReader((await calls.SendAsync(new Command.Open(1, 60_000), default)).Bytes.Span).Number();
        var put = new Protocol.Registers.RegisterCommand.Put("ahead", default, null, null).Encode();
        await calls.SendAsync(new Command.Apply(session, 8, 0, put), default);
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => calls.SendAsync(new Command.Apply(session, 9, 0, put), default));
    }

    // The container is deleted after its only child, which ends with its session.
    private static async Task UseTreeAsync(PaxosExtension paxos)
    {
        var session = await OpenAsync();
        await CreateAsync(1, RequestType.CreateContainer, "/container", flags: 4);
        await CreateAsync(2, RequestType.Create, "/container/child", flags: 1);
        Assert.NotNull(await Tree(paxos).QueryAsync((ReplicatedTree tree) => tree.Tree.Find("/container/child")));

        async Task<SessionResult> OpenAsync()
        {
            var reader = RecordReader.Sharing(await ApplyAsync(paxos, CommandKind.OpenSession, new OpenSession(1, 3100, [1])));
            return SessionResult.Read(ref reader);
        }

        Task CreateAsync(long number, RequestType type, string path, int flags)
        {
            var body = new RecordWriter();
            new CreateRequest(path, [1], AccessRules.OpenToAll, flags).Write(body);
            LoggedRequest[] requests = [new((int)type, body.Written.ToArray())];
            return ApplyAsync(paxos, CommandKind.Requests, new RequestBatch(session.Session, session.Attachment, number, 0, [], requests));
        }
    }

    private static Actors.StateMachines.IReplicatedMachine<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> Tree(PaxosExtension paxos) =>
        paxos.StateMachine<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>(ZooKeeperSetup.Name);

    private static Task<ReadOnlyMemory<byte>> ApplyAsync(PaxosExtension paxos, CommandKind kind, IRecord command) =>
        Tree(paxos).ApplyAsync(ReplicatedTree.Encode(kind, command));

    private sealed class StateQuestion : AwaitedQuestion<string>
    {
        protected override string Answer(Replica replica)
        {
            using var snapshot = new MemoryStream();
            replica.Freeze().Write(snapshot);
            return $"slot {replica.AppliedSlot}, digest {replica.Digest:x16}, snapshot {Convert.ToHexString(snapshot.ToArray())}";
        }
    }
}
