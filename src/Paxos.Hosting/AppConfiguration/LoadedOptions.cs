using Microsoft.Extensions.Options;

namespace Paxos.Hosting.AppConfiguration;

/// <summary>An <see cref="IOptions{T}"/> that keeps its first value, unless that value has read registers that were not loaded.</summary>
internal sealed class LoadedOptions<T>(IOptionsFactory<T> factory, ConfigurationFeed feed) : IOptions<T>
    where T : class
{
    private readonly Lock creating = new();
    private volatile T? kept;

    public T Value => kept ?? Create();

    private T Create()
    {
        lock (creating)
        {
            var read = new OptionsRead(OptionsRead.Current?.Newest ?? feed.Current) { IsKept = true };
            var options = (T)read.Run(() => kept ?? factory.Create(Options.DefaultName)).Result;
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
    OptionsCatalog catalog) : IOptionsFactory<T>
    where T : class
{
    public T Create(string name)
    {
        var factory = new OptionsFactory<T>(
            setups, laterSetups, validations.Select(each => each is IAsyncValidateOptions<T> slow ? new Awaited(slow, catalog) : each));
        var read = new OptionsRead(OptionsRead.Current?.Newest ?? catalog.Feed.Current).Run(() => factory.Create(name));
        // A cached object would give the defaults to a reader without the DefaultsBan noticing it. A monitor keeps an exception too.
        if (read.SawDefaults || catalog.CanMend(read.Failure))
            cache.TryRemove(name);
        if (read.Paths.Members is [])
            return (T)read.Result;
        try
        {
            var hasOnlyBinders = setups.All(BinderSetup.Is) && !laterSetups.Any() && !validations.Any();
            return (T)catalog.Follow(typeof(T), name).Judge(read, () => factory.Create(name), hasOnlyBinders);
        }
        catch (Exception e)
        {
            catalog.OnFailure(e);
            cache.TryRemove(name);
            throw;
        }
    }

    /// <summary>Waits for an asynchronous validator. .NET runs one only with its own factory, and never at a reload.</summary>
    private sealed class Awaited(IAsyncValidateOptions<T> validator, OptionsCatalog catalog) : IValidateOptions<T>
    {
        public ValidateOptionsResult Validate(string? name, T options) =>
            validator.ValidateAsync(name, options, catalog.ValidatorsToken).GetAwaiter().GetResult();
    }
}
