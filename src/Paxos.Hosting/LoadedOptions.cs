using System.Runtime.CompilerServices;
using Microsoft.Extensions.Options;
using Paxos.Actors.Platforms;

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
    OptionsFailures failures) : IOptionsFactory<T>
    where T : class
{
    public T Create(string name)
    {
        using var read = ConfigurationRead.Begin();
        try
        {
            return fallback.Create(new OptionsFactory<T>(setups, laterSetups, validations.Select(Awaited.Of)), name, read);
        }
        catch (Exception e)
        {
            failures.OnFailure(e);
            // A monitor keeps an exception too.
            cache.TryRemove(name);
            throw;
        }
        finally
        {
            // A cached object would give the defaults to a reader without the DefaultsBan noticing it.
            if (read.SawDefaults)
                cache.TryRemove(name);
        }
    }

    /// <summary>Waits for an asynchronous validator. .NET runs one only with its own factory, and never at a reload.</summary>
    private sealed class Awaited(IAsyncValidateOptions<T> validator) : IValidateOptions<T>
    {
        public static IValidateOptions<T> Of(IValidateOptions<T> any) => any is IAsyncValidateOptions<T> slow ? new Awaited(slow) : any;

        public ValidateOptionsResult Validate(string? name, T options) => validator.ValidateAsync(name, options).GetAwaiter().GetResult();
    }
}

/// <summary>Knows which exceptions come from options.</summary>
internal sealed class OptionsFailures
{
    private readonly ConditionalWeakTable<Exception, object?> failures = [];

    public void OnFailure(Exception failure)
    {
        failures.TryAdd(failure, null);
        DefaultsBan.OnFailure(failure);
    }

    /// <summary>Returns true if the binding or the validation of options has thrown the exception, or its cause.</summary>
    public bool HasCaused(Exception? e) => e is not null && (failures.TryGetValue(e, out _) || HasCaused(e.InnerException));
}
