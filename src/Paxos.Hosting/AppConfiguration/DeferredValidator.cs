using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

// The host skips its own validation only for a validator with the obsolete interface.
#pragma warning disable SYSLIB0066

namespace Paxos.Hosting.AppConfiguration;

/// <summary>Moves <c>ValidateOnStart</c> behind the first load, because the host validates before it calls any hosted service.</summary>
internal sealed class DeferredValidator : IStartupValidator
{
    public static void AddTo(IServiceCollection services) => services.AddSingleton<IStartupValidator, DeferredValidator>();

    /// <summary>Runs the validators that the host has skipped.</summary>
    public static async Task ValidateAsync(IServiceProvider services, CancellationToken ct)
    {
        foreach (var validator in services.GetServices<IStartupValidator>().Where(each => each is not IAsyncStartupValidator))
            validator.Validate();
        foreach (var validator in services.GetServices<IAsyncStartupValidator>())
            await validator.ValidateAsync(ct).ConfigureAwait(false);
    }

    public void Validate()
    {
        // The registers are not loaded yet.
    }
}
