using Akka.Event;
using Paxos.Remoting;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Clusters;

/// <summary>Selects entries of a node's log, like Akka's <c>EventFilter</c>: by their whole text, its start, or a part of it.</summary>
public sealed class SimulatedEventFilters
{
    private readonly Machine machine;

    internal SimulatedEventFilters(Machine machine) => this.machine = machine;

    public SimulatedEventFilter Info(string? message = null, string? start = null, string? contains = null) =>
        Of(LogLevel.InfoLevel, message, start, contains);

    public SimulatedEventFilter Warning(string? message = null, string? start = null, string? contains = null) =>
        Of(LogLevel.WarningLevel, message, start, contains);

    public SimulatedEventFilter Error(string? message = null, string? start = null, string? contains = null) =>
        Of(LogLevel.ErrorLevel, message, start, contains);

    public SimulatedEventFilter Exception<TException>()
        where TException : Exception => new(machine, typeof(TException).Name, entry => entry.Cause is TException);

    private SimulatedEventFilter Of(LogLevel level, string? message, string? start, string? contains) => new(
        machine,
        $"{level} '{message ?? start ?? contains}'",
        entry => entry.LogLevel() == level
            && $"{entry.Message}" is var text
            && text.Equals(message ?? text, StringComparison.OrdinalIgnoreCase)
            && text.StartsWith(start ?? "", StringComparison.OrdinalIgnoreCase)
            && text.Contains(contains ?? "", StringComparison.OrdinalIgnoreCase));
}

/// <summary>Runs an action, and waits for the expected log entries. The default timeout is 3 seconds of virtual time.</summary>
public sealed class SimulatedEventFilter
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);

    private readonly Machine machine;
    private readonly string what;
    private readonly Predicate<LogEvent> matches;

    internal SimulatedEventFilter(Machine machine, string what, Predicate<LogEvent> matches) =>
        (this.machine, this.what, this.matches) = (machine, what, matches);

    public Task ExpectOneAsync(Func<Task> action) => ExpectAsync(1, action);

    public Task ExpectOneAsync(TimeSpan timeout, Func<Task> action) => ExpectAsync(1, timeout, action);

    public Task ExpectAsync(int expectedCount, Func<Task> action) => ExpectAsync(expectedCount, SimulatedProbe.DefaultTimeout, action);

    /// <exception cref="SpecFailedException">There were more or fewer entries.</exception>
    public async Task ExpectAsync(int expectedCount, TimeSpan timeout, Func<Task> action)
    {
        var count = 0;
        machine.Logged += Count;
        try
        {
            await action();
            var end = VirtualTime.Elapsed + TimerLimits.Finite(timeout);
            while (count < Math.Max(1, expectedCount) && VirtualTime.Elapsed < end)
                await VirtualTime.DelayAsync(Interval);
        }
        finally
        {
            machine.Logged -= Count;
        }
        if (count != expectedCount)
            throw new SpecFailedException($"Expected {expectedCount} log entries with {what} on {machine.Name}, but there were {count}.");

        void Count(LogEvent entry) => count += matches(entry) ? 1 : 0;
    }
}
