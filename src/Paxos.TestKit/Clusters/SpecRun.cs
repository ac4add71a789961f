using Akka.Event;
using Paxos.Actors.Wire;
using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Network;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Clusters;

/// <summary>Collects what happens in one run of a spec: its story, its random faults and its coverage.</summary>
internal sealed class SpecRun
{
    private static readonly AsyncLocal<SpecRun?> Ambient = new();
    private static readonly TimeSpan LongestCallOfFake = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<CoveredEvent, int> counts = [];
    private string? lastProposed;
    private bool hasEnded;

    /// <summary>A run that <see cref="VirtualTime"/> has not started gets an instance that nobody reads.</summary>
    public static SpecRun Current => Ambient.Value ?? new SpecRun();

    /// <summary>The faults to repeat. Null: the seed draws them.</summary>
    public IReadOnlyList<RandomFault>? Given { get; init; }

    public bool HasCalledPaxos { get; set; }

    /// <summary>Gets the calls of the app, which are not events of the simulation.</summary>
    public Action<RunEvent>? Tracer { get; init; }

    /// <summary>The random faults that have begun.</summary>
    public List<RandomFault> Faults { get; } = [];

    public bool HasExplored { get; set; }

    /// <summary>The number of the load's last call.</summary>
    public int LastCall { get; set; }

    public HashSet<string> Warnings { get; } = [];

    public HashSet<CoveredEvent> Required { get; } = [];

    /// <summary>Has an entry, perhaps 0, for each event that has happened or whose feature the app uses.</summary>
    public Dictionary<ApiEvent, int> ApiEvents { get; } = [];

    /// <summary>Null: the run has no Akka.Cluster.</summary>
    public Dictionary<ClusterChange, int>? ClusterChanges { get; set; }

    /// <summary>Gets the moments of the app.</summary>
    public Action<AppEvent>? OnMoment { get; set; }

    public RunResult Result { get; private set; } = null!;

    private Story Story { get; } = new();

    public async Task RunAsync(RunOptions options, Func<Task> spec)
    {
        Ambient.Value = this;
        var observed = options with
        {
            Observer = options.Observer + OnEvent,
            OnAppTimer = OnTimer,
            Chart = failure => Story.Render(failure.Message),
            ReportsPaxos = () => HasCalledPaxos || ApiEvents.Count > 0,
        };
        Result = await VirtualRun.RunAsync(observed, RunToEndAsync).ConfigureAwait(false);

        async Task RunToEndAsync()
        {
            await spec();
            hasEnded = true;
            if (Given?.Count > Faults.Count)
                Warnings.Add($"Only {Faults.Count} of the {Given.Count} faults in PAXOS_FAULTS have happened. Are they from this spec?");
        }
    }

    public int CountOf(CoveredEvent what) => counts.GetValueOrDefault(what);

    public void Count(CoveredEvent what)
    {
        if (!hasEnded)
            counts[what] = CountOf(what) + 1;
    }

    public void Offer(AppEvent moment) => OnMoment?.Invoke(moment);

    public StoryLine OnCall(RunEvent call, bool isNotable)
    {
        Tracer?.Invoke(call);
        return Story.Add(call, isNotable ? LineKind.Notable : LineKind.Routine);
    }

    public void OnClusterChange(RunEvent change)
    {
        Tracer?.Invoke(change);
        Story.Add(change, LineKind.ClusterChange);
    }

    // The kit cannot see the app's calls for its fakes, but most of them wait for a short time.
    private void OnTimer(VirtualProcess process, TimeSpan due)
    {
        if (process != process.Loop.Outside && !process.IsDead && due > TimeSpan.Zero && due <= LongestCallOfFake)
            Offer(new AppEvent(process.Name, Moment.Waiting, "waits"));
    }

    private void OnEvent(RunEvent next)
    {
        // The first Accept for a name is the moment of a member's decision.
        if (next is { IsLost: false, What: NodeEnvelope { Message: Accept, Name: var name } }
            && next.To != next.From && name != lastProposed)
        {
            lastProposed = name;
            Offer(new AppEvent(next.From, Moment.CallSent, nameof(Accept)));
        }
        if (next.Entry is { } entry && LibraryCode.HasWritten(entry))
        {
            // Akka.Remote logs each connection that ends as an error.
            var isNotable = entry.LogLevel() == LogLevel.ErrorLevel
                && !entry.LogSource.Contains("/endpointManager/", StringComparison.Ordinal);
            if (entry.LogLevel() >= LogLevel.WarningLevel)
                Story.Add(next, isNotable ? LineKind.Notable : LineKind.Library);
        }
        else if (next.Entry is not null)
        {
            Story.Add(next, LineKind.Logged);
            Offer(new AppEvent(next.From, Moment.Logged, (string)next.What));
        }
        else if (next.To is null)
        {
            Story.Add(next, LineKind.Fault);
        }
        else if (AppMessages.In(next.What) is not null)
        {
            Story.Add(next, next.IsDropped ? LineKind.Notable : LineKind.Routine);
        }
        // The spec itself has asked for this loss.
        else if (next.IsDropped && !HasExplored)
        {
            Story.Add(next, LineKind.Notable);
        }
    }
}
