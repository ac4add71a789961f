using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Paxos.Hosting;

/// <summary>Skips <c>ValidateOnStart</c> before the first load, because the host validates before it calls any hosted service.</summary>
internal sealed class DeferredValidator(IServiceProvider services, EarlyOptions early) : IStartupValidator
{
    public static void AddTo(IServiceCollection services)
    {
        // This registers the validator of .NET, so a later ValidateOnStart does not add it after ours.
        services.AddOptions<NoOptions>().ValidateOnStart();
        services.AddTransient<IStartupValidator, DeferredValidator>();
    }

    public void Validate()
    {
        if (early.IsLoaded)
            services.GetServices<IStartupValidator>().Last(validator => validator is not DeferredValidator).Validate();
    }

    private sealed class NoOptions;
}
