using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Paxos.TestKit.Hosting;

/// <summary>Wraps an app's factory, so that its lines reach the kit also if it ignores providers, as that of Serilog does.</summary>
internal sealed class CopyingLoggerFactory(ILoggerFactory inner, VirtualHostLog? log, bool ownsInner) : ILoggerFactory
{
    /// <summary>True while the app's logging library handles a line that the kit gets from an <see cref="ILogger"/>.</summary>
    [field: ThreadStatic]
    public static bool IsForwarding { get; private set; }

    public static void AddTo(IServiceCollection services, VirtualHostLog log)
    {
        var own = services.Last(each => each.ServiceType == typeof(ILoggerFactory) && !each.IsKeyedService);
        var isDefault = own.ImplementationType == typeof(LoggerFactory);
        // That factory applies the app's filters to a provider.
        if (isDefault)
            services.AddSingleton<ILoggerProvider>(log);
        services.AddSingleton<ILoggerFactory>(provider =>
        {
            var inner = (ILoggerFactory)(own.ImplementationInstance ?? own.ImplementationFactory?.Invoke(provider)
                ?? ActivatorUtilities.CreateInstance(provider, own.ImplementationType!));
            return new CopyingLoggerFactory(inner, isDefault ? null : log, ownsInner: own.ImplementationInstance is null);
        });
    }

    public ILogger CreateLogger(string categoryName) => new Logger(inner.CreateLogger(categoryName), log?.CreateLogger(categoryName));

    public void AddProvider(ILoggerProvider provider) => inner.AddProvider(provider);

    public void Dispose()
    {
        if (ownsInner)
            inner.Dispose();
    }

    private sealed class Logger(ILogger inner, ILogger? copy) : ILogger
    {
        public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel) || copy?.IsEnabled(logLevel) == true;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            copy?.Log(logLevel, eventId, state, exception, formatter);
            IsForwarding = true;
            try
            {
                inner.Log(logLevel, eventId, state, exception, formatter);
            }
            finally
            {
                IsForwarding = false;
            }
        }
    }
}
