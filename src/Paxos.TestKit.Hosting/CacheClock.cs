using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Paxos.TestKit.Hosting;

/// <summary>Gives a memory cache the virtual time. In a web app, the cache is a part of ASP.NET Core, which nobody can rewrite.</summary>
/// <remarks>It implements <c>ISystemClock</c> at run time, so that the kit forces no version of that package on an app.</remarks>
[SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives from it.")]
internal class CacheClock : DispatchProxy
{
    private const string Package = "Microsoft.Extensions.Caching.Memory";

    private TimeProvider time = null!;

    public static void AddTo(IServiceCollection services)
    {
        foreach (var name in (string[])["MemoryCacheOptions", "MemoryDistributedCacheOptions"])
        {
            if (Type.GetType($"{Package}.{name}, {Package}") is { } type)
                services.AddSingleton(typeof(IPostConfigureOptions<>).MakeGenericType(type), typeof(ForOptions<>).MakeGenericType(type));
        }
    }

    /// <summary>Sets the clock if these are the options of a cache, and the app has set none.</summary>
    public static void Set(object options, TimeProvider time)
    {
        if (options.GetType() is not { Namespace: Package } type
            || type.GetProperty("Clock") is not { } property || property.GetValue(options) is not null)
        {
            return;
        }
        var clock = (CacheClock)Create(property.PropertyType, typeof(CacheClock));
        clock.time = time;
        property.SetValue(options, clock);
    }

    protected override object Invoke(MethodInfo? targetMethod, object?[]? args) => time.GetUtcNow();

    internal sealed class ForOptions<TOptions>(TimeProvider time) : IPostConfigureOptions<TOptions>
        where TOptions : class
    {
        public void PostConfigure(string? name, TOptions options) => Set(options, time);
    }
}
