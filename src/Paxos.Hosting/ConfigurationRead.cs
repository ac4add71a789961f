using Microsoft.Extensions.Configuration;

namespace Paxos.Hosting;

/// <summary>Gives a thread one revision of each source while it creates options, because the binder reads one key at a time.</summary>
internal readonly struct ConfigurationRead : IDisposable
{
    [ThreadStatic]
    private static Dictionary<IConfigurationSource, IConfigurationProvider?>? pinned;

    [ThreadStatic]
    private static long readsBeforeLoad;

    private readonly bool isOutermost;
    private readonly long readsAtBegin;

    private ConfigurationRead(bool isOutermost) => (this.isOutermost, readsAtBegin) = (isOutermost, readsBeforeLoad);

    /// <summary>True if this read has asked a source that was not loaded.</summary>
    public bool SawDefaults => readsBeforeLoad != readsAtBegin;

    public static ConfigurationRead Begin()
    {
        var read = new ConfigurationRead(isOutermost: pinned is null);
        pinned ??= [];
        return read;
    }

    /// <summary>Returns the values that the thread must use. Null: the source is not loaded.</summary>
    public static IConfigurationProvider? Of(IConfigurationSource source, IConfigurationProvider? newest)
    {
        var values = pinned is null || pinned.TryAdd(source, newest) ? newest : pinned[source];
        if (values is null)
            readsBeforeLoad++;
        return values;
    }

    public void Dispose()
    {
        if (isOutermost)
            pinned = null;
    }
}
