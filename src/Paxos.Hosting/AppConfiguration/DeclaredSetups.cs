using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Paxos.Hosting.AppConfiguration;

/// <summary>A setup of options that an app has registered as a reader of the configuration.</summary>
/// <param name="Bind">Applies the setup alone to a new object.</param>
/// <param name="IsBinder">True if it only calls .NET's binder.</param>
internal sealed record DeclaredSetup(Type Options, string Name, Func<object> Bind, bool IsBinder);

/// <summary>Finds the declared setups without creating a service of the app, which could keep a default.</summary>
internal abstract class DeclaredSetups
{
    public static IEnumerable<DeclaredSetup> In(IServiceCollection registrations, IServiceProvider services) =>
        from service in registrations
        where !service.IsKeyedService && service.ServiceType.IsConstructedGenericType
        let kind = service.ServiceType.GetGenericTypeDefinition()
        where kind == typeof(IConfigureOptions<>) || kind == typeof(IOptionsChangeTokenSource<>)
        group service by service.ServiceType.GenericTypeArguments[0] into type
        from setup in ((DeclaredSetups)Activator.CreateInstance(typeof(Of<>).MakeGenericType(type.Key))!).Find([.. type], services)
        select setup;

    protected abstract IEnumerable<DeclaredSetup> Find(List<ServiceDescriptor> registrations, IServiceProvider services);

    private sealed class Of<T> : DeclaredSetups
        where T : class
    {
        protected override IEnumerable<DeclaredSetup> Find(List<ServiceDescriptor> registrations, IServiceProvider services)
        {
            var instances = registrations.ConvertAll(service => service.ImplementationInstance);
            var created = registrations.Where(NeedsOnlyConfiguration).Select(each => ServiceOwner.Create(services, each));
            List<IConfigureOptions<T>> setups =
                [.. instances.OfType<IConfigureOptions<T>>().Where(BinderSetup.Is), .. created.Cast<IConfigureOptions<T>>()];
            // The source generator of the binder registers a function, and a token that reloads the options.
            var reloaded = instances.OfType<ConfigurationChangeTokenSource<T>>().Select(each => each.Name).Except(setups.Select(NameOf));
            return
                from setup in setups.Concat(instances.OfType<ConfigureNamedOptions<T>>().Where(each => reloaded.Contains(each.Name)))
                select new DeclaredSetup(typeof(T), NameOf(setup), () => Apply(setup), BinderSetup.Is(setup));
        }

        // OptionsBuilder.Configure<TDep> registers a function whose closure has the types of the options and of the dependency.
        private static bool NeedsOnlyConfiguration(ServiceDescriptor service) => service.ServiceType == typeof(IConfigureOptions<T>)
            && (service.ImplementationType?.GetConstructors() is [var only]
                ? only.GetParameters() is [var parameter] && parameter.ParameterType == typeof(IConfiguration)
                : service.ImplementationFactory?.Method.DeclaringType is { GenericTypeArguments: [_, var dependency] } closure
                    && closure.DeclaringType == typeof(OptionsBuilder<>) && dependency == typeof(IConfiguration));

        private static string NameOf(IConfigureOptions<T> setup) =>
            (setup as ConfigureNamedOptions<T>)?.Name ?? (setup as ConfigureNamedOptions<T, IConfiguration>)?.Name ?? Options.DefaultName;

        private static T Apply(IConfigureOptions<T> setup)
        {
            var options = Activator.CreateInstance<T>();
            if (setup is IConfigureNamedOptions<T> named)
                named.Configure(NameOf(setup), options);
            else
                setup.Configure(options);
            return options;
        }
    }
}

internal static class BinderSetup
{
    /// <summary>Returns true for the setups of <c>Configure(section)</c>, <c>Bind</c> and <c>BindConfiguration</c>.</summary>
    public static bool Is<T>(IConfigureOptions<T> setup)
        where T : class => setup is NamedConfigureFromConfigurationOptions<T>
        || (setup as ConfigureNamedOptions<T, IConfiguration>)?.Action?.Method.Module
            == typeof(OptionsBuilderConfigurationExtensions).Module;
}
