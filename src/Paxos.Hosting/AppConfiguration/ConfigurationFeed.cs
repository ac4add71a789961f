using Microsoft.Extensions.Logging;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;

namespace Paxos.Hosting.AppConfiguration;

/// <summary>Follows the registers of all sources of an app, and publishes the accepted writes.</summary>
internal sealed partial class ConfigurationFeed
{
    // Batches that wait are published together, because a reload makes the app bind all its options again.
    private const int MaxBatchesOfReload = 1000;
    private const long MaxBytesOfReload = 8 * 1024 * 1024;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    private readonly Lock gate = new();
    private readonly List<RegisterConfiguration> sources = [];
    private readonly Dictionary<RegisterConfiguration, string> failures = [];
    private readonly HashSet<RegisterId> unsignalled = [];
    private readonly List<ConfigurationRevision> steps = [];
    private volatile ConfigurationRevision current = ConfigurationRevision.Empty;
    private volatile string? missing;
    private Admission admission = null!;
    private OptionsCatalog options = null!;

    public ConfigurationRevision Current => current;

    public EarlyReads EarlyReads { get; } = new();

    public ConfigurationProblems Problems { get; } = new();

    /// <summary>Null once the callbacks of the first complete revision have run.</summary>
    public string? Missing => missing;

    /// <summary>True if all sources are loaded. Then only a write can end the wait.</summary>
    public bool HasLoaded { get; private set; }

    /// <summary>Why the cluster refuses a watch, or null.</summary>
    public string? Failure { get; private set; }

    public void Add(RegisterConfiguration source)
    {
        sources.Add(source);
        current = current with { Gaps = new(sources.Select(each => each.Section)) };
        missing = Awaited(sources);
    }

    /// <summary>Keeps the values current until it is canceled.</summary>
    /// <param name="onPublished">Runs after the app's callbacks.</param>
    /// <exception cref="ArgumentException">A prefix cannot be watched.</exception>
    public Task FollowAsync(
        IRegisterStore store, OptionsCatalog catalog, long budgetBytes, TimeProvider time, Action onPublished, CancellationToken ct)
    {
        (options, admission) = (catalog, new Admission(budgetBytes, catalog, Problems));
        return Task.WhenAny(sources.ConvertAll(FollowOneAsync)).Unwrap();

        async Task FollowOneAsync(RegisterConfiguration source)
        {
            while (true)
            {
                try
                {
                    await WatchAsync(store, source, onPublished, ct).ConfigureAwait(false);
                    throw new NotAppliedException(NotAppliedReason.NoQuorum, "The store has ended the watch.");
                }
                catch (Exception e) when (e is PaxosException or ObjectDisposedException || (HasLoaded && !ct.IsCancellationRequested))
                {
                    // An operator may grant a missing permission. The pause comes first, because the watch also ends at a shutdown.
                    await Task.Delay(RetryInterval, time, ct).ConfigureAwait(false);
                    SetFailure(source, e.Message);
                }
            }
        }
    }

    private static string Awaited(IEnumerable<RegisterConfiguration> sources) =>
        $"The app waits for its configuration from the registers {string.Join(", ", sources.Select(source => $"'{source.Prefix}'"))}.";

    [LoggerMessage(LogLevel.Warning, "The configuration keeps its values, but cannot follow the registers '{Prefix}'. {Reason}")]
    private static partial void LogStale(ILogger log, string prefix, string reason);

    [LoggerMessage(LogLevel.Error, "The app has failed to handle a change of the registers '{Prefix}'.")]
    private static partial void LogCallbackFailure(ILogger log, string prefix, Exception cause);

    private async Task WatchAsync(IRegisterStore store, RegisterConfiguration source, Action onPublished, CancellationToken ct)
    {
        var batches = store.WatchBatchesAsync(source.Prefix, isPrefix: true, ct: ct).GetAsyncEnumerator(ct);
        await using var _ = batches.ConfigureAwait(false);
        var next = batches.MoveNextAsync().AsTask();
        for (var (count, publishedBytes) = (0, 0L); await next.ConfigureAwait(false);)
        {
            lock (gate)
            {
                SetFailure(source, null);
                if (admission.Apply(source, batches.Current) is { Count: > 0 } changed)
                {
                    unsignalled.UnionWith(changed);
                    steps.Add(admission.Accepted);
                }
            }
            next = batches.MoveNextAsync().AsTask();
            var hasRoom = ++count < MaxBatchesOfReload && admission.TotalBytes - publishedBytes < MaxBytesOfReload;
            if (hasRoom && next.IsCompletedSuccessfully && await next.ConfigureAwait(false))
                continue;
            (count, publishedBytes) = (0, admission.TotalBytes);
            lock (gate)
                Publish(source);
            onPublished();
        }
    }

    private void SetFailure(RegisterConfiguration source, string? failure)
    {
        lock (gate)
        {
            if (failure is not null && failures.GetValueOrDefault(source) != failure && admission.HasLoaded(source))
                LogStale(Problems.Log, source.Prefix, failure);
            if (failure is null)
                failures.Remove(source);
            else
                failures[source] = failure;
            Failure = failures.Values.FirstOrDefault();
        }
    }

    private void Publish(RegisterConfiguration source)
    {
        var unloaded = sources.FindAll(each => !admission.HasLoaded(each));
        var gaps = new PathSet(unloaded.Select(each => each.Section).Concat(admission.Unknown.Select(id => id.Path)));
        current = admission.Accepted with { Gaps = gaps };
        // The steps before the first complete revision lack values.
        List<ConfigurationRevision> passed = admission.WasComplete ? [.. steps] : [];
        steps.Clear();
        if (current.IsComplete && (unsignalled.Count > 0 || !admission.WasComplete))
        {
            options.Refresh(passed, new PathSet(unsignalled.Select(id => id.Path)));
            SignalReload(source);
            new IneffectiveRegisters(EarlyReads, Problems).Report(unsignalled, current);
            unsignalled.Clear();
            admission.WasComplete = true;
        }
        missing = current.IsComplete ? null
            : unloaded.Count > 0 ? Awaited(unloaded)
            : $"The app waits for a good value. {string.Join(' ', Problems.List(ProblemKind.Bad))}";
        HasLoaded = unloaded.Count == 0;
    }

    // The reload of one source is a reload of the whole configuration.
    private void SignalReload(RegisterConfiguration source)
    {
        EarlyReads.IsReloading = true;
        try
        {
            source.SignalReload();
        }
        catch (AggregateException e)
        {
            LogCallbackFailure(Problems.Log, source.Prefix, e.Flatten());
        }
        finally
        {
            EarlyReads.IsReloading = false;
        }
    }
}
