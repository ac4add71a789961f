using Paxos.Actors.Registers;

namespace Paxos.Bench.Growth.Apis;

/// <summary>Ends a lock, a leadership, a session or an ephemeral key.</summary>
internal delegate Task EndAsync();

/// <summary>The calls for registers. All values are numbers in JSON.</summary>
internal interface IRegisterApi
{
    Task PutAsync(string key);

    Task PutAsync(string key, RegisterOptions options);

    Task<int> GetAsync(string key);

    /// <summary>Reads the key, and writes the next number with a compare-and-set.</summary>
    Task IncrementAsync(string key);

    /// <summary>Writes all keys in one transaction.</summary>
    Task TransactAsync(IEnumerable<string> keys);

    Task<long> DeletePrefixAsync(string prefix);

    /// <summary>The feed has an event for each key of the reset, and for each change.</summary>
    Feed Watch(string key, bool isPrefix = false, ulong? after = null);
}

internal enum Listing
{
    Registers,
    Locks,
    Decisions,
    Sessions,
}

internal interface IPageApi
{
    Task<(int Count, string? Next)> PageAsync(Listing listing, string? after, int limit);
}

internal interface ISessionApi : IRegisterApi
{
    Task<(ulong Id, EndAsync Close)> OpenSessionAsync();
}

internal interface ILockApi
{
    Task<EndAsync> LockAsync(string name);

    Task<EndAsync> CampaignAsync(string name);

    /// <summary>The feed has a reset whenever nobody leads, and a change for each leader.</summary>
    Feed Observe(string election);
}

internal interface IDecisionApi
{
    Task<string> DecideAsync(string name, string value);

    Task<string?> ReadDecisionAsync(string name);

    Task<string> WaitForDecisionAsync(string name);
}

/// <summary>The calls for the state machine <see cref="Counters"/>.</summary>
internal interface IMachineApi
{
    Task<int> ApplyAsync(string counter);

    Task<int> QueryAsync(string counter);

    /// <summary>The feed has an event for the reset, and for each command of the counter.</summary>
    Feed WatchTopic(string counter);
}
