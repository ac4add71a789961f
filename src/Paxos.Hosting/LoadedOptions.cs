using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Options;

namespace Paxos.Hosting;

/// <summary>An <see cref="IOptions{T}"/> that keeps its first value, unless that value was read before the registers were loaded.</summary>
internal sealed class LoadedOptions<T>(IOptionsFactory<T> factory) : IOptions<T>
    where T : class
{
    private readonly Lock creating = new();
    private volatile T? kept;

    public T Value => kept ?? Create();

    private T Create()
    {
        lock (creating)
        {
            using var read = ConfigurationRead.Begin();
            var options = kept ?? factory.Create(Options.DefaultName);
            if (!read.SawDefaults)
                kept = options;
            return options;
        }
    }
}

/// <summary>Creates each object of options from one revision of the registers.</summary>
internal sealed class LoadedOptionsFactory<T>(
    IEnumerable<IConfigureOptions<T>> setups,
    IEnumerable<IPostConfigureOptions<T>> laterSetups,
    IEnumerable<IValidateOptions<T>> validations,
    IOptionsMonitorCache<T> cache,
    OptionsFallback<T> fallback,
    EarlyOptions early) : IOptionsFactory<T>
    where T : class
{
    public T Create(string name)
    {
        using var read = ConfigurationRead.Begin();
        try
        {
            return fallback.Create(new OptionsFactory<T>(setups, laterSetups, validations), name, read);
        }
        catch (OptionsValidationException) when (read.SawDefaults && EarlyOptions.SkipsValidation)
        {
            return new OptionsFactory<T>(setups, laterSetups).Create(name);
        }
        catch (Exception e)
        {
            early.OnFailure(e);
            // A monitor keeps an exception too.
            early.Add(cache, name);
            throw;
        }
        finally
        {
            if (read.SawDefaults)
                early.Add(cache, name);
        }
    }
}

/// <summary>Evicts the options that were created before the first load. A monitor keeps those that have no change token.</summary>
internal sealed class EarlyOptions
{
    private readonly ConcurrentDictionary<(Type, string), Action> evictions = new();
    private readonly ConditionalWeakTable<Exception, object?> failures = [];
    private volatile bool isLoaded;

    /// <summary>True while this thread creates the middleware that serves only until the first load.</summary>
    [field: ThreadStatic]
    public static bool SkipsValidation { get; set; }

    public bool IsLoaded => isLoaded;

    public void OnFailure(Exception failure) => failures.TryAdd(failure, null);

    /// <summary>Returns true if the binding or the validation of options has thrown the exception, or its cause.</summary>
    public bool HasCaused(Exception? e) => e is not null && (failures.TryGetValue(e, out _) || HasCaused(e.InnerException));

    public void Add<T>(IOptionsMonitorCache<T> cache, string name)
        where T : class
    {
        if (!isLoaded)
            evictions[(typeof(T), name)] = () => cache.TryRemove(name);
        // Evict may have run meanwhile.
        if (isLoaded)
            cache.TryRemove(name);
    }

    public void Evict()
    {
        isLoaded = true;
        foreach (var evict in evictions.Values)
            evict();
    }
}
