/// <summary>The operations that the benchmark measures. Each system implements them with its own .NET client.</summary>
internal interface IFeatures
{
    Task WriteAsync(string key, string value);

    Task WriteOverHttpAsync(HttpClient http, string key, string value);

    /// <summary>Reads all keys and values under the prefix, and returns the number of keys.</summary>
    Task<int> ListAsync(string prefix);

    /// <summary>Calls the action with the value of each later write, until the token is canceled.</summary>
    Task WatchAsync(string key, Action<string> onValue, CancellationToken ct);

    /// <summary>Returns a function that acquires the lock and releases it.</summary>
    Task<Func<Task>> LockerAsync(string name);
}
