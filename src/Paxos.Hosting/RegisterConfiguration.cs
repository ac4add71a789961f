using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Primitives;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;

namespace Paxos.Hosting;

/// <summary>Provides the registers of one prefix as configuration. It replaces all its values at once, and never changes a set.</summary>
internal sealed partial class RegisterConfiguration : IConfigurationSource, IConfigurationProvider
{
    private const string Reserved = "Paxos";
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    private readonly string section;
    private volatile Values? values;
    private volatile bool isLoaded;
    private volatile string? failure;
    private ConfigurationReloadToken reload = new();
    private Dictionary<string, ConfigurationValue> registers = [];
    private HashSet<string> warnings = [];

    public RegisterConfiguration(string prefix, string? section)
    {
        (Prefix, this.section) = (prefix, section?.Trim(':') ?? "");
        if (IsReserved(this.section))
            throw new ArgumentException($"Registers cannot set the section {Reserved}. Choose another section.", nameof(section));
    }

    public string Prefix { get; }

    /// <summary>True once the callbacks of the first load have run.</summary>
    public bool IsLoaded => isLoaded;

    /// <summary>Why the cluster refuses the watch, or null.</summary>
    public string? Failure => failure;

    private IConfigurationProvider Current => ConfigurationRead.Of(this, values) ?? Values.None;

    public IConfigurationProvider Build(IConfigurationBuilder builder) => this;

    public bool TryGet(string key, out string? value) => Current.TryGet(key, out value);

    public IEnumerable<string> GetChildKeys(IEnumerable<string> earlierKeys, string? parentPath) =>
        Current.GetChildKeys(earlierKeys, parentPath);

    public IChangeToken GetReloadToken() => Volatile.Read(ref reload);

    public void Set(string key, string? value)
    {
        // The other providers keep the value. A register has precedence over them.
    }

    public void Load()
    {
        // The view keeps the values current.
    }

    public override string ToString() => $"Paxos registers '{Prefix}'";

    /// <summary>Keeps the values current until it is canceled.</summary>
    /// <param name="onLoaded">Runs after each load, and after the app's callbacks.</param>
    /// <exception cref="ArgumentException">The prefix cannot be watched.</exception>
    public async Task FollowAsync(IRegisterStore store, TimeProvider time, ILogger log, Action onLoaded, CancellationToken ct)
    {
        while (true)
        {
            try
            {
                var view = await store.OpenViewAsync(Prefix, new ConfigurationCodec(), ct).ConfigureAwait(false);
                await using var disposal = view.ConfigureAwait(false);
                failure = null;
                for (var state = view.Current; ;)
                {
                    Publish(state, log);
                    isLoaded = true;
                    onLoaded();
                    state = await view.WaitUntilAsync(next => !ReferenceEquals(next.Items, state.Items), ct).ConfigureAwait(false);
                }
            }
            catch (Exception e) when (e is PaxosException or ObjectDisposedException)
            {
                // An operator may grant a missing permission. The pause comes first, because the watch also ends at a shutdown.
                await Task.Delay(RetryInterval, time, ct).ConfigureAwait(false);
                if (failure != e.Message && IsLoaded)
                    LogStale(log, Prefix, e.Message);
                failure = e.Message;
            }
        }
    }

    private static bool IsReserved(string path) => path.Split(':', 2)[0].Equals(Reserved, StringComparison.OrdinalIgnoreCase);

    [LoggerMessage(LogLevel.Warning, "The configuration keeps its values, but cannot follow the registers '{Prefix}'. {Reason}")]
    private static partial void LogStale(ILogger log, string prefix, string reason);

    [LoggerMessage(LogLevel.Warning, "The configuration ignores a setting. {Reason}")]
    private static partial void LogIgnored(ILogger log, string reason);

    [LoggerMessage(LogLevel.Error, "The app has failed to handle a change of the registers '{Prefix}'.")]
    private static partial void LogCallbackFailure(ILogger log, string prefix, Exception cause);

    private void Publish(RegisterViewState<ConfigurationValue> state, ILogger log)
    {
        var current = state.Items.ToDictionary(item => item.Key, item => item.Value.Value);
        // A view that was opened again does not know the last good values.
        foreach (var key in state.Unreadable.Keys.Where(registers.ContainsKey))
            current.TryAdd(key, registers[key]);
        registers = current;
        HashSet<string> ignored = [];
        var merged = Merge(ignored);
        foreach (var reason in ignored.Except(warnings))
            LogIgnored(log, reason);
        warnings = ignored;
        if (values?.Has(merged) == true)
            return;
        values = new Values(merged);
        try
        {
            Interlocked.Exchange(ref reload, new ConfigurationReloadToken()).OnReload();
        }
        catch (AggregateException e)
        {
            LogCallbackFailure(log, Prefix, e.Flatten());
        }
    }

    // A register overrides the documents above it. At the same depth, the last key in ordinal order wins.
    private Dictionary<string, string?> Merge(HashSet<string> ignored)
    {
        var merged = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        var owners = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        var ordered = registers.Keys.Where(IsBelowPrefix).Select(key => (Key: key, Path: PathOf(key)))
            .OrderBy(register => register.Path.AsSpan().Count(':')).ThenBy(register => register.Key, StringComparer.Ordinal);
        foreach (var (key, root) in ordered)
        {
            if (owners.TryGetValue(root, out var other))
                ignored.Add($"The register '{key}' overrides '{other}', because both have the same path.");
            owners[root] = key;
            foreach (var (below, value) in registers[key].Settings)
            {
                var path = (section + root + below).TrimStart(':');
                if (IsReserved(path))
                    ignored.Add($"The register '{key}' cannot set the section {Reserved}.");
                else if (path.Length > 0)
                    merged[path] = value;
            }
        }
        return merged;
    }

    // The prefix "shop" has the keys "shop" and "shop/limit", but not "shopping".
    private bool IsBelowPrefix(string key) =>
        Prefix is not [.., var last] || !char.IsLetterOrDigit(last) || key.AsSpan(Prefix.Length) is [] or ['/' or ':', ..];

    private string PathOf(string key) =>
        string.Concat(key[Prefix.Length..].Split(['/', ':'], StringSplitOptions.RemoveEmptyEntries).Select(name => $":{name}"));

    private sealed class Values : ConfigurationProvider
    {
        public static readonly Values None = new([]);

        public Values(Dictionary<string, string?> settings) => Data = settings;

        public bool Has(Dictionary<string, string?> settings) =>
            Data.Count == settings.Count && settings.All(setting => TryGet(setting.Key, out var value) && value == setting.Value);
    }
}
