using Paxos.Actors;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.Coordination.Tests.Cancellation;

/// <summary>The app that makes the <see cref="CancelableCalls"/>. The node b holds the lock and the election "taken".</summary>
internal sealed class CancelingApp(IPaxos paxos)
{
    /// <summary>The timeout of locks and sessions. No test lasts as long, so an expiry cannot hide a missing release.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(10);

    private static readonly LockOptions Options = new() { Timeout = Timeout };

    private readonly List<IAsyncDisposable> kept = [];

    public IPaxos Paxos => paxos;

    public PaxosExtension Node => (PaxosExtension)paxos;

    public IRegisterStore Store => paxos.Registers;

    public IRegister<int> Number => paxos.Register<int>("number");

    public IStateMachineClient<int, int> Machine => paxos.StateMachine<int, int>(OpenSessions.Name);

    public RegisterView<string> View { get; private set; } = null!;

    public IMachineSession<int, int> Session { get; private set; } = null!;

    public static async Task<CancelingApp> StartAsync(SimulatedCluster cluster, IPaxos paxos)
    {
        await paxos.ReadyAsync();
        await cluster["b"].Lock("taken", Options).AcquireAsync();
        await cluster["b"].Election("taken", Options).CampaignAsync("b");
        var app = new CancelingApp(paxos);
        // The first write needs an answer before it is sent. Later ones reach the cluster even if all answers are lost.
        await app.Number.WriteAsync(0);
        app.kept.Add(app.View = await app.Store.OpenViewAsync<string>("view/"));
        app.kept.Add(app.Session = await app.Machine.OpenSessionAsync(Timeout));
        return app;
    }

    /// <summary>Lists the locks, elections, places in queues and sessions that the cluster has, except those of b.</summary>
    public static async Task<List<string>> LeftoversAsync(SimulatedCluster cluster)
    {
        var node = cluster["b"];
        var leases = (await node.ListLocksAsync()).Items.Concat((await node.ListElectionsAsync()).Items);
        var ofRegisters = await ((ReplicatedRegisters)node.Registers).Calls.ListSessionsAsync(after: 0, limit: 100, default);
        var ofMachine = await node.StateMachine<int, int>(OpenSessions.Name).QueryAsync(0);
        return
        [
            .. leases.Where(lease => lease.Name != "taken").Select(lease => $"holder of {lease.Name}"),
            .. leases.SelectMany(lease => lease.Waiters.Select(_ => $"place behind {lease.Name}")),
            .. ofRegisters.Select(_ => "session of the registers"),
            .. Enumerable.Repeat("session of the machine", ofMachine),
        ];
    }

    public ILock Lock(string name) => paxos.Lock(name, Options);

    public IElection Election(string name) => paxos.Election(name, Options);

    /// <summary>Keeps the result of a call that succeeds, until <see cref="ReleaseAsync"/>.</summary>
    public async Task KeepAsync<T>(Task<T> call)
        where T : IAsyncDisposable?
    {
        if (await call is { } result)
            kept.Add(result);
    }

    public async Task ReleaseAsync()
    {
        foreach (var result in kept)
            await result.DisposeAsync();
    }
}

/// <summary>Counts its open sessions.</summary>
internal sealed class OpenSessions : StateMachine<int, int>
{
    public const string Name = "sessions";

    public int Count { get; private set; }

    public override int Apply(int command, in Context context) => Count;

    public override int Query(int question) => Count;

    public override void OnSessionOpened(ulong session, TimeSpan timeout, in Context context) => Count++;

    public override void OnSessionClosed(ulong session, in Context context) => Count--;

    public override Action<Stream> Freeze()
    {
        var frozen = BitConverter.GetBytes(Count);
        return stream => stream.Write(frozen);
    }

    public override void Restore(Stream snapshot) => Count = new BinaryReader(snapshot).ReadInt32();
}
