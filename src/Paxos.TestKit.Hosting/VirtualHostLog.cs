using Microsoft.Extensions.Logging;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Hosting;

/// <summary>Writes what an app logs with <see cref="ILogger"/> to the log of its simulated machine.</summary>
internal sealed class VirtualHostLog(VirtualProcess owner, string category = "") : ILoggerProvider, ILogger
{
    public ILogger CreateLogger(string categoryName) => new VirtualHostLog(owner, categoryName);

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (!IsEnabled(logLevel))
            return;
        var text = formatter(state, exception);
        owner.Log?.Invoke(logLevel switch
        {
            LogLevel.Information => new Akka.Event.Info(exception, category, typeof(ILogger), text),
            LogLevel.Warning => new Akka.Event.Warning(exception, category, typeof(ILogger), text),
            _ => new Akka.Event.Error(exception, category, typeof(ILogger), text),
        });
    }

    public void Dispose()
    {
        // The log belongs to the machine.
    }
}
