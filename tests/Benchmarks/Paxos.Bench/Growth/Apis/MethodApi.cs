using Paxos.Actors;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Coordination;

namespace Paxos.Bench.Growth.Apis;

/// <summary>Calls the methods of a member or a client.</summary>
internal sealed class MethodApi(IPaxos paxos) : IPageApi, ISessionApi, ILockApi, IDecisionApi, IMachineApi
{
    /// <summary>Periodic renewals would make a step's cost depend on its duration, so no lock or session is due within a trial.</summary>
    public static readonly LockOptions Lasting = new() { Timeout = TimeSpan.FromHours(1) };

    private static readonly byte[] Zero = "0"u8.ToArray();

    private readonly IStateMachineClient<string, int> counters = paxos.StateMachine<string, int>(Counters.Name);

    public static RegisterTransaction Puts(IEnumerable<string> keys) =>
        new() { Then = [.. keys.Select(key => RegisterStep.Put(key, Zero))] };

    public Task PutAsync(string key) => paxos.Register<int>(key).WriteAsync(0);

    public Task PutAsync(string key, RegisterOptions options) => paxos.Register<int>(key).PutAsync(0, options);

    public async Task<int> GetAsync(string key) => (await paxos.Register<int>(key).ReadAsync())!.Value;

    public Task IncrementAsync(string key) => paxos.Register<int>(key).UpdateAsync(number => number + 1);

    public Task TransactAsync(IEnumerable<string> keys) => paxos.Registers.TransactAsync(Puts(keys));

    public Task<long> DeletePrefixAsync(string prefix) => paxos.Registers.DeletePrefixAsync(prefix);

    public Feed Watch(string key, bool isPrefix, ulong? after) => Feed.Of(
        paxos.Registers.WatchAsync(key, isPrefix, after is { } revision ? WatchPosition.EndOf(revision) : null)
            .Where(change => change.Kind != RegisterEventKind.Progress),
        change => change.Kind == RegisterEventKind.Reset);

    public Task<RegisterView<int>> OpenViewAsync(string prefix) => paxos.Registers.OpenViewAsync<int>(prefix);

    public async Task<(int Count, string? Next)> PageAsync(Listing listing, string? after, int limit) => listing switch
    {
        Listing.Registers when await paxos.Registers.RangeAsync("", after, limit) is var page => (page.Items.Count, page.Next),
        Listing.Locks when await paxos.ListLocksAsync("", after, limit) is var page => (page.Items.Count, page.Next),
        Listing.Decisions when await paxos.ListDecisionsAsync("", after, limit) is var page => (page.Items.Count, page.Next),
        _ => throw new ArgumentOutOfRangeException(nameof(listing), "Only HTTP lists sessions."),
    };

    public async Task<(ulong Id, EndAsync Close)> OpenSessionAsync()
    {
        var session = await paxos.Registers.OpenSessionAsync(Lasting.Timeout);
        return (session.Id, EndOf(session));
    }

    public async Task<EndAsync> LockAsync(string name) => EndOf(await paxos.Lock(name, Lasting).AcquireAsync());

    public async Task<EndAsync> CampaignAsync(string name) => EndOf(await paxos.Election(name, Lasting).CampaignAsync("leader"));

    public Feed Observe(string election) => Feed.Of(paxos.Election(election).ObserveAsync(), leader => leader is null);

    public Task<string> DecideAsync(string name, string value) => paxos.DecideAsync(name, value);

    public Task<string?> ReadDecisionAsync(string name) => paxos.ReadDecisionAsync(name);

    public Task<string> WaitForDecisionAsync(string name) => paxos.WaitForDecisionAsync(name);

    public Task<int> ApplyAsync(string counter) => counters.ApplyAsync(counter);

    public Task<int> QueryAsync(string counter) => counters.QueryAsync(counter);

    public async Task<EndAsync> OpenMachineSessionAsync() => EndOf(await counters.OpenSessionAsync(Lasting.Timeout));

    public Feed WatchTopic(string counter) => Feed.Of(counters.WatchAsync(counter), change => change.IsReset);

    private static EndAsync EndOf(IAsyncDisposable held) => async () => await held.DisposeAsync();
}
