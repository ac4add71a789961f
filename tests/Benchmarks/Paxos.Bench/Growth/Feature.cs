using Paxos.Bench.Growth.Apis;
using Paxos.Bench.Growth.Workloads;

namespace Paxos.Bench.Growth;

/// <summary>A workload, with its usual size.</summary>
/// <param name="Group">Its line in the summary.</param>
/// <param name="Needs">The type that an interface must implement to run the workload.</param>
internal sealed record Feature(string Group, string Name, int Size, Type Needs, Func<object, Trial, Task> RunAsync)
{
    public static readonly IReadOnlyList<Feature> All =
    [
        Of<IRegisterApi>("writes, reads, updates", "writes and reads", 500, RegisterWork.WritesAndReadsAsync),
        Of<IRegisterApi>("writes, reads, updates", "writes with options", 300, RegisterWork.WritesWithOptionsAsync),
        Of<IRegisterApi>("writes, reads, updates", "updates", 100, RegisterWork.UpdatesAsync),
        Of<IRegisterApi>("transactions, prefix deletes", "transactions", 400, RegisterWork.TransactionsAsync),
        Of<IRegisterApi>("transactions, prefix deletes", "prefix deletes", 1000, RegisterWork.PrefixDeletesAsync),
        Of<IPageApi>("pages", "pages of registers", 3000, PageWork.RegistersAsync),
        Of<IPageApi>("pages", "pages of locks", 500, PageWork.LocksAsync),
        Of<IPageApi>("pages", "pages of decisions", 300, PageWork.DecisionsAsync),
        Of<HttpApi>("pages", "pages of sessions", 500, PageWork.SessionsAsync),
        Of<MethodApi>("views", "large views", 2000, ViewWork.LargeAsync),
        Of<MethodApi>("views", "many views", 200, ViewWork.ManyAsync),
        Of<IRegisterApi>("watches, subscriptions", "watches of keys", 200, WatchWork.KeysAsync),
        Of<IRegisterApi>("watches, subscriptions", "watches of prefixes", 200, WatchWork.PrefixesAsync),
        Of<IRegisterApi>("watches, subscriptions", "watches of one key", 100, WatchWork.OneKeyAsync),
        Of<IRegisterApi>("watches, subscriptions", "resumed watches", 200, WatchWork.ResumedAsync),
        Of<IMachineApi>("watches, subscriptions", "watches of topics", 200, WatchWork.TopicsAsync),
        Of<ISessionApi>("sessions, ephemeral keys", "sessions", 300, HoldWork.SessionsAsync),
        Of<ISessionApi>("sessions, ephemeral keys", "keys of a session", 500, HoldWork.KeysOfSessionAsync),
        Of<MessageApi>("sessions, ephemeral keys", "ephemeral keys", 200, HoldWork.EphemeralKeysAsync),
        Of<ILockApi>("locks, waiters, elections", "locks", 200, HoldWork.LocksAsync),
        Of<ILockApi>("locks, waiters, elections", "waiters", 150, HoldWork.WaitersAsync),
        Of<ILockApi>("locks, waiters, elections", "elections", 200, HoldWork.ElectionsAsync),
        Of<ILockApi>("locks, waiters, elections", "observers of elections", 100, WatchWork.LeadersAsync),
        Of<IDecisionApi>("decisions", "decisions", 300, DecisionWork.DecisionsAsync),
        Of<IDecisionApi>("decisions", "waits for decisions", 200, DecisionWork.WaitsAsync),
        Of<IMachineApi>("state machines", "state machines", 500, MachineWork.CallsAsync),
        Of<MethodApi>("state machines", "sessions of machines", 300, HoldWork.MachineSessionsAsync),
    ];

    public bool IsOfferedBy(Via via) => Needs.IsAssignableFrom(via.Api);

    private static Feature Of<TApi>(string group, string name, int size, Func<TApi, Trial, Task> run) =>
        new(group, name, size, typeof(TApi), (api, trial) => run((TApi)api, trial));
}
