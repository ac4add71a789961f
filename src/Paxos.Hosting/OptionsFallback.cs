using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Reading = (Paxos.Hosting.RegisterConfiguration Source, string Key);
using Revisions = System.Collections.Generic.Dictionary<Paxos.Hosting.RegisterConfiguration, Paxos.Hosting.RegisterRevision>;

namespace Paxos.Hosting;

/// <summary>Keeps options at their last good values while the registers do not bind or validate.</summary>
internal sealed partial class OptionsFallback<T>
    where T : class
{
    // It bounds the search if the cause of a failure is not a register.
    private const int MaxOmittedRegisters = 100;

    private readonly ConcurrentDictionary<string, History> histories = new();

    public T Create(IOptionsFactory<T> factory, string name, ConfigurationRead read)
    {
        OptionsAttempt Try(Revisions? revisions) => OptionsAttempt.Run(() => factory.Create(name), revisions);

        var newest = Try(null);
        if (read.SawDefaults || newest.Revisions.Count == 0)
            return (T)newest.Result;
        if (newest.Failure is not { } failure)
        {
            histories[name] = new(newest.Revisions);
            return (T)newest.Result;
        }
        var history = histories.GetOrAdd(name, new History(Good: null));
        var isKnown = history.Failed?.SequenceEqual(newest.Revisions) == true;
        List<Reading> omitted = [];
        var fallback = history.Good is { } good ? Try(good) : isKnown ? newest : Omit(newest, omitted, Try);
        if (fallback.Failure is not null)
        {
            histories.TryUpdate(name, history with { Failed = newest.Revisions }, history);
            return (T)newest.Result;
        }
        if (!isKnown && histories.TryUpdate(name, new(fallback.Revisions, newest.Revisions, failure.Message), history)
            && history.Cause != failure.Message)
        {
            var (log, options) = (newest.Revisions.Keys.First().Log, $"{typeof(T).Name} {name}".TrimEnd());
            if (history.Good is null)
                LogOmitted(log, options, Quote(omitted), failure.Message);
            else
                LogKept(log, options, Quote(Changed(newest, fallback)), failure.Message);
        }
        return (T)fallback.Result;
    }

    // The binder throws at the value that it has read last.
    private static OptionsAttempt Omit(OptionsAttempt newest, List<Reading> omitted, Func<Revisions, OptionsAttempt> run)
    {
        var attempt = newest;
        while (IsUnbound(attempt) && attempt.Reads is [.., var last] && omitted.Count < MaxOmittedRegisters)
        {
            omitted.Add(last);
            attempt = Without(omitted);
        }
        // An app's own code may read further values before it throws.
        foreach (var suspect in IsUnbound(attempt) ? [] : omitted.SkipLast(1).ToList())
        {
            if (Without(omitted.FindAll(other => other != suspect)) is var retry && IsUnbound(retry))
                continue;
            omitted.Remove(suspect);
            attempt = retry;
        }
        return attempt;

        static bool IsUnbound(OptionsAttempt attempt) => attempt.Failure is not (null or OptionsValidationException);
        OptionsAttempt Without(List<Reading> registers) =>
            run(newest.Revisions.ToDictionary(pin => pin.Key, pin => pin.Value.Without(key => registers.Contains((pin.Key, key)))));
    }

    private static IEnumerable<Reading> Changed(OptionsAttempt bad, OptionsAttempt good) =>
        bad.Reads.Union(good.Reads).Where(register => bad.VersionOf(register) != good.VersionOf(register));

    private static string Quote(IEnumerable<Reading> registers) => string.Join(", ", registers.Select(register => $"'{register.Key}'"));

    [LoggerMessage(LogLevel.Error, "The options {Options} keep their last good values, and ignore the change of {Registers}. {Reason}")]
    private static partial void LogKept(ILogger log, string options, string registers, string reason);

    [LoggerMessage(LogLevel.Error, "The options {Options} omit the registers that do not bind: {Registers}. {Reason}")]
    private static partial void LogOmitted(ILogger log, string options, string registers, string reason);

    /// <param name="Failed">The revisions of the last failure, unless the options have been good since.</param>
    /// <param name="Cause">The message of the failure that was logged last.</param>
    private sealed record History(Revisions? Good, Revisions? Failed = null, string? Cause = null);
}

/// <summary>One creation of options on this thread, with the revisions and the registers that it has read.</summary>
internal sealed class OptionsAttempt
{
    [ThreadStatic]
    private static OptionsAttempt? current;

    private object? options;

    public Revisions Revisions { get; private init; } = [];

    public List<Reading> Reads { get; } = [];

    public Exception? Failure { get; private set; }

    /// <summary>The options. It throws the failure, if there is one.</summary>
    public object Result
    {
        get
        {
            if (Failure is not null)
                ExceptionDispatchInfo.Throw(Failure);
            return options!;
        }
    }

    /// <param name="revisions">They replace the newest ones, but not for other options that these options depend on.</param>
    public static OptionsAttempt Run(Func<object> create, Revisions? revisions)
    {
        var (outer, attempt) = (current, current = new() { Revisions = revisions is null ? [] : new(revisions) });
        try
        {
            attempt.options = create();
        }
        catch (Exception e)
        {
            attempt.Failure = e;
        }
        current = outer;
        return attempt;
    }

    public static RegisterRevision RevisionOf(RegisterConfiguration source, RegisterRevision newest) =>
        current is null || current.Revisions.TryAdd(source, newest) ? newest : current.Revisions[source];

    public static void OnRead(RegisterConfiguration source, string key) => current?.Reads.Add((source, key));

    public ulong? VersionOf(Reading register) => Revisions.GetValueOrDefault(register.Source)?.VersionOf(register.Key);
}
