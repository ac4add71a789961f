using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Primitives;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Platforms;
using Paxos.Actors.Registers;

namespace Paxos.Hosting;

/// <summary>Provides the registers of one prefix as configuration. It replaces all its values at once, and never changes a set.</summary>
internal sealed partial class RegisterConfiguration : IConfigurationSource, IConfigurationProvider
{
    private const string Reserved = "Paxos";
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    private readonly string section;

    // In the order of precedence: the deeper key, and then the last key in ordinal order.
    private readonly SortedDictionary<(int Depth, string Key), ConfiguredRegister> registers = new(
        Comparer<(int Depth, string Key)>.Create((a, b) => a.Depth != b.Depth ? b.Depth - a.Depth : string.CompareOrdinal(b.Key, a.Key)));

    private volatile RegisterRevision? values;
    private IConfigurationRoot? configuration;
    private volatile bool isLoaded;
    private volatile string? failure;
    private ConfigurationReloadToken reload = new();
    private Dictionary<string, ulong> malformed = [];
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

    public ILogger Log { get; private set; } = NullLogger.Instance;

    public IConfigurationProvider Build(IConfigurationBuilder builder)
    {
        configuration = builder as IConfigurationRoot;
        return this;
    }

    public bool TryGet(string key, out string? value)
    {
        var revision = ValuesFor(key, withChildren: false);
        if (!revision.TryGet(key, out value))
            return revision.IsInArray(key) && HasEarlierValue(key);
        OptionsAttempt.OnRead(this, revision.OwnerOf(key));
        return true;
    }

    public IEnumerable<string> GetChildKeys(IEnumerable<string> earlierKeys, string? parentPath) =>
        ValuesFor(parentPath ?? "", withChildren: true).GetChildKeys(earlierKeys, parentPath);

    public IChangeToken GetReloadToken() => Volatile.Read(ref reload);

    public void Set(string key, string? value)
    {
        // The other providers keep the value. A register has precedence over them.
    }

    public void Load()
    {
        // The watch keeps the values current.
    }

    public override string ToString() => $"Paxos registers '{Prefix}'";

    /// <summary>Keeps the values current until it is canceled.</summary>
    /// <param name="all">The app's sources. None signals a reload before all of them have values.</param>
    /// <param name="onLoaded">Runs after each load, and after the app's callbacks.</param>
    /// <exception cref="ArgumentException">The prefix cannot be watched.</exception>
    public async Task FollowAsync(
        IRegisterStore store, List<RegisterConfiguration> all, TimeProvider time, ILogger log, Action onLoaded, CancellationToken ct)
    {
        Log = log;
        while (true)
        {
            try
            {
                await foreach (var batch in store.WatchBatchesAsync(Prefix, isPrefix: true, ct: ct).ConfigureAwait(false))
                {
                    failure = null;
                    if (!Apply(batch))
                        continue;
                    if (Publish() && all.TrueForAll(source => source.values is not null))
                        SignalReload();
                    isLoaded = true;
                    onLoaded();
                }
                throw new NotAppliedException(NotAppliedReason.NoQuorum, "The store has ended the watch.");
            }
            catch (Exception e) when (e is PaxosException or ObjectDisposedException || (IsLoaded && !ct.IsCancellationRequested))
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

    private static bool IsWithin(string path, string parent) =>
        parent.Length == 0 || $"{path}:".StartsWith($"{parent}:", StringComparison.OrdinalIgnoreCase);

    [LoggerMessage(LogLevel.Warning, "The configuration keeps its values, but cannot follow the registers '{Prefix}'. {Reason}")]
    private static partial void LogStale(ILogger log, string prefix, string reason);

    [LoggerMessage(LogLevel.Warning, "The configuration ignores a setting. {Reason}")]
    private static partial void LogIgnored(ILogger log, string reason);

    [LoggerMessage(LogLevel.Error, "The register '{Key}' is malformed, so its last good values stay, if it had any. {Reason}")]
    private static partial void LogMalformed(ILogger log, string key, string reason);

    [LoggerMessage(LogLevel.Error, "The app has failed to handle a change of the registers '{Prefix}'.")]
    private static partial void LogCallbackFailure(ILogger log, string prefix, Exception cause);

    private RegisterRevision ValuesFor(string path, bool withChildren)
    {
        if (ConfigurationRead.Of(this, values) is RegisterRevision pinned)
            return OptionsAttempt.RevisionOf(this, pinned);
        if (!IsReserved(path) && (IsWithin(path, section) || (withChildren && IsWithin(section, path))))
            DefaultsBan.OnRead(path, isRootSource: section.Length == 0);
        return RegisterRevision.None;
    }

    // The binder takes a null for a value, which would overwrite the default of a property.
    private bool HasEarlierValue(string key) =>
        configuration?.Providers.TakeWhile(provider => provider != this).Any(provider => provider.TryGet(key, out _)) ?? true;

    /// <returns>False if the batch concerns no register of this source.</returns>
    private bool Apply(RegisterBatch batch)
    {
        var changes = batch.Events.Where(change => IsBelowPrefix(change.Key)).ToList();
        if (batch.IsReset)
        {
            var existing = changes.Select(change => change.Key).ToHashSet();
            foreach (var gone in registers.Keys.Where(place => !existing.Contains(place.Key)).ToList())
                registers.Remove(gone);
            malformed = malformed.Where(register => existing.Contains(register.Key)).ToDictionary();
        }
        changes.ForEach(Apply);
        return batch.IsReset || changes.Count > 0;
    }

    private void Apply(RegisterEvent change)
    {
        var (key, root) = (change.Key, PathOf(change.Key));
        var place = (root.AsSpan().Count(':'), key);
        var isLogged = malformed.Remove(key, out var version) && version == change.Version;
        try
        {
            if (change.Value is { } bytes)
                registers[place] = Locate(change, root, ConfigurationCodec.Decode(bytes));
            else
                registers.Remove(place);
        }
        catch (FormatException e)
        {
            malformed[key] = change.Version;
            if (!isLogged)
                LogMalformed(Log, key, e.Message);
        }
    }

    private ConfiguredRegister Locate(RegisterEvent change, string root, ConfigurationValue value)
    {
        var settings = Array.ConvertAll(value.Settings, setting => (Path: Full(setting.Key), setting.Value));
        if (Array.Exists(settings, setting => IsReserved(setting.Path)))
            LogIgnored(Log, $"The register '{change.Key}' cannot set the section {Reserved}.");
        return new(
            change.Key, change.Version, root, Array.FindAll(settings, setting => IsAllowed(setting.Path)),
            [.. value.Arrays.Select(Full).Where(IsAllowed)]);

        string Full(string below) => (section + root + below).TrimStart(':');
        static bool IsAllowed(string path) => path.Length > 0 && !IsReserved(path);
    }

    /// <returns>True if the values have changed.</returns>
    private bool Publish()
    {
        var owners = new Dictionary<string, string>(registers.Count, StringComparer.OrdinalIgnoreCase);
        HashSet<string> ignored = [];
        foreach (var register in registers.Values.Where(register => !owners.TryAdd(register.Root, register.Key)))
            ignored.Add($"The register '{owners[register.Root]}' overrides '{register.Key}', because both have the same path.");
        foreach (var reason in ignored.Except(warnings))
            LogIgnored(Log, reason);
        warnings = ignored;
        var revision = new RegisterRevision([.. registers.Values]);
        // The barrier lets at least one of two sources that load at once see the values of the other.
        return Interlocked.Exchange(ref values, revision)?.HasValuesOf(revision) != true;
    }

    private void SignalReload()
    {
        try
        {
            Interlocked.Exchange(ref reload, new ConfigurationReloadToken()).OnReload();
        }
        catch (AggregateException e)
        {
            LogCallbackFailure(Log, Prefix, e.Flatten());
        }
    }

    // The prefix "shop" has the keys "shop" and "shop/limit", but not "shopping".
    private bool IsBelowPrefix(string key) =>
        Prefix is not [.., var last] || !char.IsLetterOrDigit(last) || key.AsSpan(Prefix.Length) is [] or ['/' or ':', ..];

    private string PathOf(string key) =>
        string.Concat(key[Prefix.Length..].Split(['/', ':'], StringSplitOptions.RemoveEmptyEntries).Select(name => $":{name}"));
}
