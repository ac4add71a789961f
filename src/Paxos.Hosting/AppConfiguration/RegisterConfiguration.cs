using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Primitives;
using Paxos.Actors.AppStart;

namespace Paxos.Hosting.AppConfiguration;

/// <summary>Provides the registers of one prefix as configuration.</summary>
internal sealed class RegisterConfiguration : IConfigurationSource, IConfigurationProvider
{
    public const string Reserved = "Paxos";

    private readonly ConfigurationFeed feed;
    private IConfigurationRoot? configuration;
    private ConfigurationReloadToken reload = new();

    public RegisterConfiguration(ConfigurationFeed feed, string prefix, string? section)
    {
        (this.feed, Prefix, Section) = (feed, prefix, section?.Trim(':') ?? "");
        if (IsReserved(Section))
            throw new ArgumentException($"Registers cannot set the section {Reserved}. Choose another section.", nameof(section));
    }

    public string Prefix { get; }

    /// <summary>Empty for the root.</summary>
    public string Section { get; }

    /// <summary>The app's configuration, with all its sources.</summary>
    public IConfiguration? Whole => configuration;

    public static bool IsReserved(string path) => PathSet.IsWithin(path, Reserved);

    public IConfigurationProvider Build(IConfigurationBuilder builder)
    {
        configuration = builder as IConfigurationRoot;
        return this;
    }

    public bool TryGet(string key, out string? value)
    {
        value = null;
        if (IsReserved(key) || !PathSet.IsWithin(key, Section))
            return false;
        var read = OptionsRead.Current;
        var revision = read?.Enter(key) ?? feed.Current;
        if (revision.Gaps.Covers(key) && OnGap(key, read))
            feed.EarlyReads.OnValue(this, key, TryGetEarlier(key, out var earlier) ? earlier : null);
        else if (read is null)
            feed.EarlyReads.OnLaterRead(this, key, isListing: false);
        var place = revision.TreeOf(this).Find(key);
        value = read?.Check?.OnValue(key, place) ?? place.Top?.Setting.Value;
        // A null would make the binder overwrite the default of a property. So this source returns one only to hide an earlier value.
        return value is not null || place.Top?.Setting.HasValue == true
            || ((place.Exists || place.Replacer is not null) && TryGetEarlier(key, out _));
    }

    public IEnumerable<string> GetChildKeys(IEnumerable<string> earlierKeys, string? parentPath)
    {
        var path = parentPath ?? "";
        var isWithin = PathSet.IsWithin(path, Section);
        if (IsReserved(path) || !(isWithin || PathSet.IsWithin(Section, path)))
            return earlierKeys;
        var read = OptionsRead.Current;
        var revision = read?.Enter(path) ?? feed.Current;
        if (revision.Gaps.Overlaps(path) && OnGap(path, read) && isWithin)
            feed.EarlyReads.OnListing(this, path, earlierKeys);
        else if (read is null)
            feed.EarlyReads.OnLaterRead(this, path, isListing: true);
        var place = revision.TreeOf(this).Find(path);
        var earlier = place.Replacer is null ? earlierKeys : [];
        var keys = read?.Check?.OnListing(path, place, earlier) ?? earlier.Concat(place.ChildKeys);
        var allowed = keys.Where(key => parentPath is not null || !IsReserved(key) || earlier.Contains(key));
        return [.. allowed.Order(ConfigurationKeyComparer.Instance)];
    }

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

    /// <exception cref="AggregateException">A callback of the app has thrown.</exception>
    public void SignalReload() => Interlocked.Exchange(ref reload, new ConfigurationReloadToken()).OnReload();

    /// <summary>The prefix "shop" has the keys "shop" and "shop/limit", but not "shopping".</summary>
    public bool Has(string key) =>
        Prefix is not [.., var last] || !char.IsLetterOrDigit(last) || key.AsSpan(Prefix.Length) is [] or ['/' or ':', ..];

    public string PathOf(string key) =>
        string.Join(':', [Section, .. key[Prefix.Length..].Split(['/', ':'], StringSplitOptions.RemoveEmptyEntries)]).TrimStart(':');

    /// <summary>Notes a read of an unknown value. Returns true if the reader may keep the default that it gets.</summary>
    private bool OnGap(string path, OptionsRead? read)
    {
        read?.SawDefaults = true;
        DefaultsBan.OnRead(path, isRootSource: Section.Length == 0);
        return read?.IsKept != false;
    }

    private bool TryGetEarlier(string key, out string? value)
    {
        var earlier = configuration?.Providers.TakeWhile(provider => provider != this) ?? [];
        foreach (var provider in earlier.Reverse())
        {
            if (provider.TryGet(key, out value))
                return true;
        }
        value = null;
        return false;
    }
}
