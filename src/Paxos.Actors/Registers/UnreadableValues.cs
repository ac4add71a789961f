using Akka.Event;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Platforms;
using Paxos.Remoting;

namespace Paxos.Actors.Registers;

/// <summary>Reports the values that the watches, subscriptions and views of one process skip. Any thread may use it.</summary>
/// <remarks>
/// Invariant: the notice has a key from when a watch skips its value until the key is readable or gone. The last watch of a key may end
/// before that, so a member also reads these keys itself.
/// </remarks>
/// <param name="logError">Writes a line to the log.</param>
/// <param name="ownCopy">The registers of a member. Null: the process has no status.</param>
internal sealed class UnreadableValues(Action<string> logError, TimeProvider time, IRegisterStore? ownCopy, CancellationToken stopped)
{
    public const int MaxErrorsPerMinute = 20;
    public const int MaxKeys = 20_000;

    private const int MaxNamedKeys = 3;
    private const int LateKeysPerMinute = 100;
    private const int MaxCharacters = 1500;
    private const int ChecksPerSecond = 200;

    // Nothing replaces a notification, and its topic may never get another one.
    private static readonly TimeSpan NotificationShownFor = TimeSpan.FromMinutes(10);

    private readonly Lock gate = new();
    private readonly HashSet<(Subject Subject, ulong Version)> logged = [];
    private readonly Dictionary<Subject, Failure> open = [];

    // The keys whose errors were over the limit, each with its last version. So a busy key cannot keep another one out of the log.
    private readonly OrderedDictionary<Subject, ulong> late = [];

    // True from the first failure until a check finds none. Readable values take no lock without it.
    private volatile bool isChecking;

    // The new failures of this minute. Null: no minute has begun.
    private long? errors;

    /// <summary>For an app's own implementation of the registers, which has no log.</summary>
    public static UnreadableValues OfStandardError { get; } =
        new(line => Console.Error.WriteLine(line), Platform.Real.Time, ownCopy: null, CancellationToken.None);

    public static Action<string> ErrorsTo(ILoggingAdapter log) => line => log.Error("{0}", line);

    /// <summary>Logs a value that a watch skips, unless another watch has done so, and adds its key to the notice.</summary>
    /// <param name="canRead">Checks a later value of the register. Null for a notification.</param>
    public void OnSkipped(Subject subject, ulong version, Exception cause, Func<RegisterItem, bool>? canRead = null)
    {
        bool isLogged, startsMinute, startsChecks;
        lock (gate)
        {
            startsChecks = ownCopy is not null && !isChecking;
            isChecking |= startsChecks;
            if (ownCopy is not null && (open.TryGetValue(subject, out var known) ? known.Version < version : open.Count < MaxKeys))
                open[subject] = new Failure(version, time.GetTimestamp(), canRead);
            if (logged.Count >= MaxKeys)
                logged.Clear();
            var isNew = logged.Add((subject, version));
            startsMinute = isNew && errors is null;
            if (isNew)
                errors = (errors ?? 0) + 1;
            isLogged = isNew && errors <= MaxErrorsPerMinute;
            if (isNew && !isLogged && (late.Count < MaxKeys || late.ContainsKey(subject)))
                late[subject] = version;
        }
        if (isLogged)
        {
            var problem = subject.ProblemAt(version);
            var reason = cause.Message.StartsWith(problem, StringComparison.Ordinal) ? cause.Message : $"{problem} {cause.Message}";
            logError(Printable($"A watch skips a value that is no {subject.Type}. {subject.Remedy} {reason}"));
        }
        if (startsMinute)
            _ = time.Detached(() => EndMinutesAsync().MayBeAbandoned());
        if (startsChecks)
            _ = time.Detached(() => CheckAllAsync().MayBeAbandoned());
    }

    /// <summary>Takes a key out of the notice, because a watch has read a later value or a deletion.</summary>
    public void OnReadable(Subject subject, ulong version)
    {
        if (!isChecking)
            return;
        lock (gate)
        {
            if (open.TryGetValue(subject, out var failure) && failure.Version < version)
                open.Remove(subject);
        }
    }

    /// <summary>Returns the text for the status, or null. It lacks the causes, because their messages may quote a value.</summary>
    /// <param name="namesKeys">False if a reader of the status may lack the permission for a key.</param>
    public string? Notice(bool namesKeys)
    {
        lock (gate)
        {
            if (open.Count == 0)
                return null;
            var named = open.Take(namesKeys ? MaxNamedKeys : 0).Select(each => $" {each.Key.ProblemAt(each.Value.Version)}");
            return UntrustedText.Printable(
                $"Watches of this node have skipped unreadable values of {open.Count} {(open.Count == 1 ? "key" : "keys")}. Correct or "
                + $"delete the values, or deploy an app that can read them. The node's log has the keys.{string.Concat(named)}",
                MaxNamedKeys * MaxCharacters);
        }
    }

    private static string Printable(string text) => UntrustedText.Printable(text, MaxCharacters);

    private async Task EndMinutesAsync()
    {
        for (var hasMore = true; hasMore;)
        {
            await Task.Delay(TimeSpan.FromMinutes(1), time, stopped).ConfigureAwait(false);
            long omitted;
            KeyValuePair<Subject, ulong>[] named;
            lock (gate)
            {
                (omitted, named) = (errors!.Value - MaxErrorsPerMinute, [.. late.Take(LateKeysPerMinute)]);
                foreach (var (subject, _) in named)
                    late.Remove(subject);
                hasMore = late.Count > 0;
                errors = hasMore ? 0 : null;
            }
            var start = omitted > 0 ? $"Watches have skipped {omitted} more values in one minute." : "Watches have skipped these too.";
            if (named.Length > 0)
                logError($"{start} {string.Join(' ', named.Select(each => Printable(each.Key.ProblemAt(each.Value))))}");
        }
    }

    private async Task CheckAllAsync()
    {
        while (true)
        {
            KeyValuePair<Subject, Failure>[] all;
            lock (gate)
            {
                all = [.. open];
                isChecking = all.Length > 0;
            }
            if (all.Length == 0)
                return;
            foreach (var part in all.Chunk(ChecksPerSecond))
            {
                await Task.Delay(TimeSpan.FromSeconds(1), time, stopped).ConfigureAwait(false);
                foreach (var (subject, failure) in part)
                    Replace(subject, failure, await CheckAsync(subject, failure).ConfigureAwait(false));
            }
        }
    }

    // Returns null if the failure is over.
    private async Task<Failure?> CheckAsync(Subject subject, Failure failure)
    {
        if (failure.CanRead is null)
            return time.GetElapsedTime(failure.SkippedAt) < NotificationShownFor ? failure : null;
        try
        {
            return await ownCopy!.ReadAsync(subject.Key, Consistency.Local, stopped).ConfigureAwait(false) switch
            {
                null => null,
                var item when item.Version == failure.Version => failure,
                var item => failure.CanRead(item) ? null : failure with { Version = item.Version },
            };
        }
        catch (PaxosException)
        {
            return failure;
        }
    }

    // A watch may have reported a later value during the check.
    private void Replace(Subject subject, Failure before, Failure? after)
    {
        lock (gate)
        {
            if (!ReferenceEquals(open.GetValueOrDefault(subject), before))
                return;
            if (after is null)
                open.Remove(subject);
            else
                open[subject] = after;
        }
    }

    /// <summary>A register or a topic as one type. Another type or codec may be able to read the same value.</summary>
    /// <param name="Machine">Null for a register.</param>
    public readonly record struct Subject(string? Machine, string Key, Type Type, Type Codec)
    {
        public string Remedy => Machine is null ? "Correct or delete it." : "Give the app the types and the codec of the machine.";

        public string ProblemAt(ulong version) => Machine is null
            ? $"The register '{Key}' is unreadable at version {version}."
            : $"The notification of the state machine '{Machine}' about '{Key}' is unreadable at index {version}.";
    }

    private sealed record Failure(ulong Version, long SkippedAt, Func<RegisterItem, bool>? CanRead);
}
